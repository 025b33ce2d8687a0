// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.support.FreePorts;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Stock Java producers of every kind write on while their topics are deleted and made again, get partitions, and the node is started again. */
@Timeout(300)
class WritingOnIT {

    @Test
    void producersWriteOnWhateverBefallsTheirTopics(@TempDir Path dir) throws Exception {
        String[] settings = {
            "listeners", "PLAINTEXT://127.0.0.1:" + FreePorts.one(), "auto.create.topics.enable", "false"
        };
        BrokerFixture broker = BrokerFixture.start(dir, settings);
        try (TroubledTopics topics = new TroubledTopics(broker.address(), 1)) {
            for (String acks : List.of("idempotent", "all", "1", "0")) {
                String topic = "written-" + acks;
                topics.create(topic);
                topics.add(new JavaWriter(broker.address(), topic, acks));
            }
            topics.awaitProgress(1);
            topics.makeAnew();
            topics.awaitProgress(1);
            topics.addPartitions();
            broker.close();
            broker = BrokerFixture.start(dir, settings);
            topics.awaitProgress(3);
            topics.judge();
        } finally {
            broker.close();
        }
    }

    /** Sends one record after the other, and notes the result of each. */
    private static final class JavaWriter implements TroubledTopics.Writer {

        private final String topic;
        private final boolean hears;
        private final boolean idempotent;
        private final KafkaProducer<String, String> producer;
        private final AtomicInteger next = new AtomicInteger();
        private final Set<Integer> acknowledged = ConcurrentHashMap.newKeySet();
        private final CompletableFuture<Void> writing;
        private volatile boolean closing;

        JavaWriter(String address, String topic, String acks) {
            this.topic = topic;
            this.hears = !acks.equals("0");
            this.idempotent = acks.equals("idempotent");
            this.producer = new KafkaProducer<>(
                    Map.of(
                            "bootstrap.servers",
                            address,
                            "acks",
                            idempotent ? "all" : acks,
                            "enable.idempotence",
                            idempotent,
                            "metadata.max.age.ms",
                            1_000,
                            "batch.size",
                            100),
                    new StringSerializer(),
                    new StringSerializer());
            this.writing = CompletableFuture.runAsync(this::write, task -> new Thread(task).start());
        }

        private void write() {
            while (!closing) {
                int value = next.getAndIncrement();
                producer.send(new ProducerRecord<>(topic, "" + value), (written, error) -> {
                    if (error == null) {
                        acknowledged.add(value);
                    }
                });
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
            }
        }

        @Override
        public String topic() {
            return topic;
        }

        @Override
        public int next() {
            return next.get();
        }

        @Override
        public void end() {
            closing = true;
            writing.join();
            producer.close();
        }

        @Override
        public void check(int from, List<Integer> found) {
            if (hears) {
                acknowledged.removeIf(value -> value < from);
                assertThat(Set.copyOf(found)).as(topic).containsAll(acknowledged);
            }
            if (idempotent) {
                assertThat(found).as(topic).doesNotHaveDuplicates();
            }
        }
    }
}
