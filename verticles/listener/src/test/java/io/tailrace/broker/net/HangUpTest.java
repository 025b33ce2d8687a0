// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import static io.tailrace.support.Eventually.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.broker.request.Responses;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** A producer closes its connection while the node does not read from it. */
final class HangUpTest {

    /** More than may be in flight, and few enough to fit the socket's buffer. */
    private static final int REQUESTS = 300;

    private final Promise<Void> replicas = Promise.promise();
    private final AtomicInteger started = new AtomicInteger();
    private final AtomicInteger cancellations = new AtomicInteger();

    private final ListenerFixture node = ListenerFixture.start(new KafkaApi<ProduceRequestData>() {
        @Override
        public ApiKeys key() {
            return ApiKeys.PRODUCE;
        }

        @Override
        public Future<? extends ApiMessage> handle(RequestContext context, ProduceRequestData request) {
            started.incrementAndGet();
            return replicas.future().map(Responses.none());
        }

        @Override
        public void cancel(long connectionId) {
            cancellations.incrementAndGet();
        }
    });

    @AfterEach
    void stop() {
        node.close();
    }

    @Test
    void allRequestsWithoutAcksAreHandled() throws Exception {
        int clientPort = sendAndClose(0);
        await().until(() -> !isEstablished(clientPort));
        node.awaitPoll();
        assertThat(node.counts.total()).isOne();

        replicas.complete();

        await().until(() -> node.counts.total() == 0);
        assertThat(started).hasValue(REQUESTS);
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, architectures = "amd64")
    void requestsThatNobodyWaitsForAreCancelled() throws Exception {
        sendAndClose(-1);

        await().until(() -> cancellations.get() == 1);

        replicas.complete();
        await().until(() -> node.budget.usedBytes() == 0);
        assertThat(started).hasValueLessThan(REQUESTS);
    }

    /** Returns the client's port. */
    private int sendAndClose(int acks) throws Exception {
        try (RawClient client = node.connect()) {
            for (int i = 0; i < REQUESTS; i++) {
                client.send(ApiKeys.PRODUCE, 9, i, new ProduceRequestData().setAcks((short) acks));
                if (i == 0) {
                    await().until(() -> started.get() == 1);
                }
            }
            return client.localPort();
        }
    }

    /** Returns true until the hang-up has reached the node's socket. Only Linux shows this, and only there it wakes the node. */
    private boolean isEstablished(int clientPort) throws IOException {
        Pattern established = Pattern.compile(":%04X \\w+:%04X 01 ".formatted(node.port(), clientPort));
        for (Path table : List.of(Path.of("/proc/net/tcp"), Path.of("/proc/net/tcp6"))) {
            if (Files.exists(table)
                    && established.matcher(Files.readString(table)).find()) {
                return true;
            }
        }
        return false;
    }
}
