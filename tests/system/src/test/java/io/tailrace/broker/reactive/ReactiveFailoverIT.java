// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.reactive;

import static io.tailrace.support.Eventually.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.helpers.test.AssertSubscriber;
import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.RunsAlone;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Producer;
import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The reactive client writes and reads in a group while nodes of the cluster are killed: each record is written once, in order, and none is skipped by the group. */
@Tag("cluster")
@RunsAlone
class ReactiveFailoverIT {

    private static final int KEYS = 12;

    @TempDir
    static Path dir;

    @Test
    void eachRecordIsWrittenOnceWhicheverNodeIsKilled() throws Exception {
        Vertx vertx = Vertx.vertx();
        try (ClusterProcesses cluster = new ClusterProcesses(dir, 3)) {
            for (int node = 1; node <= 3; node++) {
                cluster.start(node, "offsets.topic.num.partitions", "4");
            }
            try (Admin admin = cluster.admin()) {
                cluster.eventually(
                        () -> assertThat(admin.describeCluster().nodes().get(30, TimeUnit.SECONDS))
                                .hasSize(3));
                admin.createTopics(List.of(
                                new NewTopic("numbers", 3, (short) 3),
                                new NewTopic("apart", Map.of(0, List.of(1), 1, List.of(3)))))
                        .all()
                        .get(60, TimeUnit.SECONDS);
            }
            // Small batches fill up, so that several are in flight when a node is killed.
            TailraceClient client = TailraceClient.create(
                    vertx, ClientOptions.of(cluster.bootstrap()).withMaxBatchBytes(300));
            Map<Integer, Integer> last = new ConcurrentHashMap<>();
            Map<Integer, String> skipped = new ConcurrentHashMap<>();
            AtomicInteger read = new AtomicInteger();
            var reading = client.consumer(new IntegerDeserializer(), new IntegerDeserializer())
                    .join("readers", "numbers")
                    .subscribe()
                    .with(delivery -> {
                        int key = delivery.record().key();
                        int number = delivery.record().value();
                        int before = last.getOrDefault(key, key - KEYS);
                        if (number > before + KEYS) {
                            skipped.put(key, number + " comes after " + before);
                        }
                        last.merge(key, number, Math::max);
                        read.accumulateAndGet(number, Math::max);
                        delivery.acknowledge();
                    });
            Producer<Integer, Integer> producer = client.producer(new IntegerSerializer(), new IntegerSerializer());
            AssertSubscriber<RecordMetadata> writing = Multi.createFrom()
                    .range(0, Integer.MAX_VALUE)
                    .onItem()
                    .transformToUni(i -> producer.send(new ProducerRecord<>("numbers", i % KEYS, i)))
                    .merge(100)
                    .subscribe()
                    .withSubscriber(AssertSubscriber.create(0));
            try {
                for (int node : new int[] {1, 2}) {
                    writing.awaitNextItems(1_000, TIMEOUT);
                    cluster.kill(node);
                    writing.awaitNextItems(1_000, TIMEOUT);
                    cluster.start(node, "offsets.topic.num.partitions", "4");
                    try (Admin admin = cluster.admin()) {
                        cluster.eventually(() -> assertThat(ClusterProcesses.describe(admin, "numbers")
                                        .partitions())
                                .allSatisfy(
                                        partition -> assertThat(partition.isr()).hasSize(3)));
                    }
                }
                int written = writing.getItems().size();
                cluster.eventually(() -> assertThat(read.get()).isGreaterThanOrEqualTo(written));
                assertThat(skipped).isEmpty();
                assertOnceAndInOrder(client, written);
                assertANewGroupReadsPartitionsWithALeader(cluster, client);
            } catch (AssertionError e) {
                throw new AssertionError(cluster.outputs(), e);
            } finally {
                writing.cancel();
                reading.cancel();
                client.close().await().atMost(TIMEOUT);
            }
        } finally {
            BrokerFixture.await(vertx.close());
        }
    }

    /** The start of the absent node's partition cannot be looked up. */
    private static void assertANewGroupReadsPartitionsWithALeader(ClusterProcesses cluster, TailraceClient client)
            throws Exception {
        client.producer(new IntegerSerializer(), new IntegerSerializer())
                .send(new ProducerRecord<>("apart", 0, 1, 7))
                .await()
                .atMost(TIMEOUT);
        cluster.kill(3);
        int read = client.consumer(new IntegerDeserializer(), new IntegerDeserializer())
                .join("late", "apart")
                .select()
                .first()
                .toUni()
                .await()
                .atMost(TIMEOUT)
                .record()
                .value();
        assertThat(read).isEqualTo(7);
    }

    private static void assertOnceAndInOrder(TailraceClient client, int count) {
        Map<Integer, Integer> next = new HashMap<>();
        client.consumer(new IntegerDeserializer(), new IntegerDeserializer())
                .read("numbers", Start.earliest())
                .select()
                .first(count)
                .invoke(record -> assertThat(record.value())
                        .isEqualTo(next.merge(record.key(), record.key(), (before, key) -> before + KEYS)))
                .collect()
                .last()
                .await()
                .atMost(TIMEOUT);
        assertThat(next).hasSize(KEYS);
    }
}
