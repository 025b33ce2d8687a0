// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.reactive;

import static io.tailrace.client.RecordFormat.strings;
import static io.tailrace.support.Eventually.TIMEOUT;
import static io.tailrace.support.Eventually.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.smallrye.mutiny.Uni;
import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.StockClients;
import io.tailrace.broker.command.TypedLine;
import io.tailrace.broker.tools.KafkaTools;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.OnFailure;
import io.tailrace.client.TailraceClient;
import io.tailrace.support.Golden;
import io.tailrace.support.Http;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Other clients and tools meet a commit at offset 1 whose metadata says that the offsets 2 to 4 are finished. */
@Tag("cluster")
final class FinishedWorkIT {

    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    @TempDir
    static Path dir;

    private static BrokerFixture node;
    private static KafkaTools tools;
    private static Admin admin;
    private static Vertx vertx;
    private static OffsetAndMetadata commit;

    @BeforeAll
    static void commitWithAGap() throws Exception {
        node = BrokerFixture.start(dir, "http.port", "0");
        tools = KafkaTools.start(Golden.REPOSITORY.resolve("verticles/target/kafka-tools"));
        admin = node.admin();
        vertx = Vertx.vertx();
        node.topic("orders", 1);
        node.produce(5, i -> new ProducerRecord<>("orders", "k" + i, "v" + i));
        List<Long> begun = new CopyOnWriteArrayList<>();
        TailraceClient client = process("stuck", "orders", begun, 1);
        until(() -> begun.size() == 5);
        client.close(TIMEOUT).await().atMost(TIMEOUT);
        commit = StockClients.committed(admin, "stuck").get(ORDERS);
        assertThat(commit.offset()).isOne();
    }

    @AfterAll
    static void stop() throws IOException {
        BrokerFixture.await(vertx.close());
        admin.close();
        tools.close();
        node.close();
    }

    @Test
    void aCopyOfTheCommitKeepsTheWorkFinished() throws Exception {
        store("copied", commit);
        assertThat(remainingWork("copied")).containsExactly(1L);
    }

    /** A mirror or a restore changes an offset, and keeps its metadata. */
    @Test
    void theMetadataOfAnotherOffsetIsIgnored() throws Exception {
        store("moved", new OffsetAndMetadata(0, commit.metadata()));
        assertThat(remainingWork("moved")).containsExactlyInAnyOrder(0L, 1L, 2L, 3L, 4L);
    }

    /** After a restore or a forced switch, a log can end before the finished offsets. */
    @Test
    void newRecordsAtFinishedOffsetsAreProcessed() throws Exception {
        TopicPartition restored = node.topic("restored", 1);
        List<ConsumerRecord<String, String>> old = node.readAll("orders", 1);
        node.produce(
                5,
                i -> new ProducerRecord<>(
                        "restored",
                        0,
                        i < 3 ? old.get(i).timestamp() : old.getLast().timestamp() + 1,
                        "k" + i,
                        "v"));
        admin.alterConsumerGroupOffsets("restored", Map.of(restored, commit))
                .all()
                .get();
        assertThat(remainingWork("restored", restored)).contains(1L, 3L, 4L);
    }

    @Test
    void kafkasToolAndConsumerReadTheOffset() throws Exception {
        store("stock", commit);
        assertThat(groupsTool("--describe --group stock"))
                .anyMatch(line -> line.matches("stock +orders +0 +1 +5 +4 .*"));
        try (var consumer = node.stringConsumer("group.id", "stock")) {
            consumer.assign(List.of(ORDERS));
            assertThat(StockClients.readAll(consumer))
                    .extracting(ConsumerRecord::offset)
                    .containsExactly(1L, 2L, 3L, 4L);
        }
    }

    /** The offset stays the same, so the reset must remove the metadata. */
    @ParameterizedTest
    @ValueSource(strings = {"command", "console", "kafka-to-offset", "kafka-to-current"})
    void aResetReplaysEverything(String way) throws Exception {
        store(way, commit);
        String reset = "--reset-offsets --execute --topic orders --group " + way;
        switch (way) {
            case "command" ->
                assertThat(TypedLine.run(node.address(), new byte[0], "groups", "reset", way, "--to", "1", "--yes")
                                .code())
                        .isZero();
            case "console" ->
                assertThat(Http.post(
                                        "http://127.0.0.1:" + node.httpPort() + "/v1/admin/groups/console/offsets",
                                        "{\"to\":{\"offset\":1}}")
                                .statusCode())
                        .isEqualTo(200);
            case "kafka-to-offset" -> groupsTool(reset + " --to-offset 1");
            default -> groupsTool(reset + " --to-current");
        }
        assertThat(remainingWork(way)).containsExactlyInAnyOrder(1L, 2L, 3L, 4L);
    }

    private static List<String> groupsTool(String arguments) {
        KafkaTools.Result result =
                tools.run("kafka-consumer-groups", (arguments + " --bootstrap-server " + node.address()).split(" "));
        assertThat(result.code()).as(result.printed()).isZero();
        return result.lines();
    }

    private static void store(String group, OffsetAndMetadata offset) throws Exception {
        admin.alterConsumerGroupOffsets(group, Map.of(ORDERS, offset)).all().get();
    }

    private static List<Long> remainingWork(String group) {
        return remainingWork(group, ORDERS);
    }

    private static List<Long> remainingWork(String group, TopicPartition partition) {
        List<Long> begun = new CopyOnWriteArrayList<>();
        TailraceClient client = process(group, partition.topic(), begun, -1);
        until(() -> StockClients.committed(admin, group).get(partition).offset() == 5);
        client.close(TIMEOUT).await().atMost(TIMEOUT);
        return begun;
    }

    private static TailraceClient process(String group, String topic, List<Long> begun, long failingOffset) {
        TailraceClient client = TailraceClient.create(vertx, ClientOptions.of(node.address()));
        client.consumer(strings(), strings())
                .process(group, topic, order -> {
                    begun.add(order.offset());
                    return order.offset() == failingOffset
                            ? Uni.createFrom().failure(new IOException("the bank is down"))
                            : Uni.createFrom().voidItem();
                })
                .byKey()
                .onFailure(OnFailure.retryForever(Duration.ofHours(1), Duration.ofHours(1)))
                .run()
                .subscribe()
                .with(ended -> {});
        return client;
    }
}
