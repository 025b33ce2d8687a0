// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.durable;

import static io.tailrace.client.DurableStreams.ABSENT;
import static io.tailrace.client.RecordFormat.strings;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.smallrye.mutiny.Uni;
import io.tailrace.broker.BrokerFixture;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.DurableStreams;
import io.tailrace.client.DurableStreams.Messages;
import io.tailrace.client.TailraceClient;
import io.tailrace.cluster.metadata.StreamTopics;
import io.tailrace.support.FreePorts;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetSocket;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the durable streams of the reactive client, through a proxy that can lose a response. */
@Timeout(300)
final class ReactiveStreamsIT {

    /** The proxy loses the response to the next request that contains this text. */
    private static final AtomicReference<String> LOSE = new AtomicReference<>();

    @TempDir
    static Path dir;

    private static Vertx vertx;
    private static BrokerFixture node;
    private static TailraceClient client;
    private static DurableStreams<String> texts;

    @BeforeAll
    static void start() {
        vertx = Vertx.vertx();
        int port = FreePorts.one();
        NetClient dialer = vertx.createNetClient();
        int proxy = BrokerFixture.await(vertx.createNetServer()
                        .connectHandler(near -> {
                            near.pause();
                            dialer.connect(port, "127.0.0.1")
                                    .onSuccess(far -> relay(near, far))
                                    .onFailure(refused -> near.close());
                        })
                        .listen(0, "127.0.0.1"))
                .actualPort();
        node = BrokerFixture.start(
                dir,
                "listeners",
                "PLAINTEXT://127.0.0.1:" + port,
                "advertised.listeners",
                "PLAINTEXT://127.0.0.1:" + proxy);
        node.topic("streams", 3, StreamTopics.KEY, "true");
        client = TailraceClient.create(vertx, ClientOptions.of(node.address()));
        texts = client.durableStreams("streams", "text/plain", strings(), strings());
    }

    private static void relay(NetSocket near, NetSocket far) {
        AtomicBoolean loses = new AtomicBoolean();
        far.closeHandler(closed -> near.close()).handler(response -> {
            var unused = loses.get() ? near.close() : near.write(response);
        });
        near.closeHandler(closed -> far.close()).handler(request -> {
            String marker = LOSE.get();
            if (marker != null && request.toString().contains(marker)) {
                LOSE.set(null);
                loses.set(true);
            }
            far.write(request);
        });
        near.resume();
    }

    @AfterAll
    static void stop() {
        result(client.close());
        node.close();
        BrokerFixture.await(vertx.close());
    }

    private static <T> T result(Uni<T> work) {
        return work.await().atMost(Duration.ofMinutes(2));
    }

    private static List<String> values(String name) {
        return result(texts.read(name)).values();
    }

    @Test
    void aWriteOnAVersionSucceedsOnlyWhileTheStreamHasIt() {
        assertThat(result(texts.read("if"))).isEqualTo(new Messages<>(List.of(), ABSENT, false));
        assertThat(result(texts.create("if"))).isTrue();
        assertThat(result(texts.create("if"))).isFalse();
        Messages<String> empty = result(texts.last("if"));
        assertThat(empty.values()).isEmpty();
        assertThat(result(texts.appendIf("if", empty.version(), List.of("a", "b"))))
                .isTrue();
        assertThat(result(texts.appendIf("if", empty.version(), List.of("x")))).isFalse();
        assertThat(result(texts.appendIf("if", ABSENT, List.of("x")))).isFalse();
        assertThat(result(texts.appendIf("other", empty.version(), List.of("x"))))
                .isFalse();
        Messages<String> last = result(texts.last("if"));
        assertThat(last.values()).containsExactly("b");
        result(texts.append("if", "c"));
        assertThat(result(texts.read("if", last.version())).values()).containsExactly("c");
        assertThat(values("if")).containsExactly("a", "b", "c");
    }

    @Test
    void racingUpdatesLoseNothing() {
        Uni<String> increment =
                texts.update("likes", last -> "" + (last.map(Long::parseLong).orElse(0L) + 1));
        assertThat(result(Uni.join()
                        .all(increment, increment, increment, increment)
                        .andFailFast()))
                .containsExactlyInAnyOrder("1", "2", "3", "4");
        assertThat(values("likes")).containsExactly("1", "2", "3", "4");
    }

    @Test
    void writesKeepTheirOrderWhileTheStreamIsCreated() {
        result(Uni.combine()
                .all()
                .unis(texts.append("order", "a"), texts.append("order", "b"), texts.close("order"))
                .discardItems());
        Messages<String> all = result(texts.read("order"));
        assertThat(all.values()).containsExactly("a", "b");
        assertThat(all.closed()).isTrue();
    }

    @Test
    void aClosedStreamTakesNoWrites() {
        assertThat(result(texts.close("closed"))).isFalse();
        result(texts.append("closed", "a"));
        assertThat(result(texts.close("closed"))).isTrue();
        assertThat(result(texts.close("closed"))).isTrue();
        for (Uni<?> write : List.of(texts.append("closed", "b"), texts.update("closed", last -> "b"))) {
            assertThatThrownBy(() -> result(write))
                    .isInstanceOf(InvalidRequestException.class)
                    .hasMessageContaining("closed");
        }
    }

    @Test
    void aMissingTopicAndATopicWithoutStreamsAreNamed() {
        node.topic("plain", 1);
        assertThatThrownBy(() -> result(client.durableStreams("plain", "text/plain", strings(), strings())
                        .append("s", "a")))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining(StreamTopics.KEY);
        assertThatThrownBy(() -> result(client.durableStreams("nowhere", "text/plain", strings(), strings())
                        .append("s", "a")))
                .isInstanceOf(UnknownTopicOrPartitionException.class)
                .hasMessageContaining("nowhere");
    }

    @Test
    void invalidMessagesAreRejected() throws Exception {
        DurableStreams<String> json = client.durableStreams("streams", "application/json", strings(), strings());
        result(json.append("json", "[1]"));
        assertThatThrownBy(() -> result(json.append("json", "1,2"))).hasMessageContaining("JSON");
        assertThatThrownBy(() -> result(texts.append("json", "2"))).hasMessageContaining("application/json");
        assertThatThrownBy(() -> result(texts.append("empty", ""))).hasMessageContaining("empty");
        assertThatThrownBy(() -> result(texts.append("", "a"))).hasMessageContaining("name");
        assertThatThrownBy(() -> result(texts.append("large", "x".repeat((16 << 20) + 1))))
                .isInstanceOf(RecordTooLargeException.class);
        assertThat(new StreamClient(node.httpPort()).get("json").body()).isEqualTo("[[1]]");
    }

    @Test
    void aLongStreamIsReadInSeveralPages() {
        List<String> numbers =
                IntStream.range(0, 9_000).mapToObj(Integer::toString).toList();
        assertThat(result(texts.appendIf("long", ABSENT, numbers))).isTrue();
        assertThat(values("long")).isEqualTo(numbers);
    }

    @Test
    void pagesFindStreamsWithOddNames() throws Exception {
        for (String name : List.of("a/../b", "a b+c", "?x=1#y", "100%", "ü😀", "é".repeat(512))) {
            result(texts.append(name, name));
            assertThat(new StreamClient(node.httpPort())
                            .readAll(URLEncoder.encode(name, UTF_8).replace("+", "%20")))
                    .isEqualTo(name);
        }
    }

    @Test
    void aWriteWhoseResponseIsLostTakesEffectOnce() {
        LOSE.set("lost creation");
        assertThat(result(texts.appendIf("lossy", ABSENT, List.of("lost creation"))))
                .isTrue();
        assertThat(LOSE.getAndSet("lost append")).isNull();
        result(texts.append("lossy", "lost append"));
        assertThat(LOSE.getAndSet("lost update")).isNull();
        result(texts.update("lossy", last -> "lost update"));
        assertThat(LOSE.get()).isNull();
        assertThat(values("lossy")).containsExactly("lost creation", "lost append", "lost update");
    }
}
