// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Share consumers that accept all that they get from a topic of one partition, and notice what should not come again. */
final class ShareFleet implements AutoCloseable {

    private static final long PATIENCE_S = 180;

    private final String bootstrap;
    private final String group;
    private final String topic;
    private final List<Member> members = new ArrayList<>();

    /** Offsets that a member has received. */
    private final Set<Long> read = ConcurrentHashMap.newKeySet();

    /** Offsets whose acceptance the broker has confirmed. */
    private final Set<Long> accepted = ConcurrentHashMap.newKeySet();

    private final ConcurrentLinkedQueue<String> faults = new ConcurrentLinkedQueue<>();
    private volatile boolean stopped;
    private int produced;

    ShareFleet(String bootstrap, String group, String topic) {
        this.bootstrap = bootstrap;
        this.group = group;
        this.topic = topic;
    }

    void join(int count) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            ConfigEntry earliest = new ConfigEntry("share.auto.offset.reset", "earliest");
            admin.incrementalAlterConfigs(Map.of(
                            new ConfigResource(ConfigResource.Type.GROUP, group),
                            List.of(new AlterConfigOp(earliest, AlterConfigOp.OpType.SET))))
                    .all()
                    .get(PATIENCE_S, TimeUnit.SECONDS);
        }
        for (int i = 0; i < count; i++) {
            Member member = new Member();
            members.add(member);
            member.start();
        }
    }

    void produce(int count) {
        Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "batch.size", 500);
        try (KafkaProducer<String, String> producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < count; i++) {
                producer.send(new ProducerRecord<>(topic, "v" + produced++));
            }
        }
    }

    void untilRead(int count) {
        await().atMost(Duration.ofSeconds(PATIENCE_S)).until(() -> read.size() >= count);
    }

    /** Nothing that was accepted has come again. */
    void check() {
        assertThat(accepted).isNotEmpty();
        assertThat(faults).isEmpty();
    }

    private final class Member extends Thread {

        Member() {
            super("share-member");
        }

        @Override
        public void run() {
            Map<String, Object> config = Map.of(
                    "bootstrap.servers",
                    bootstrap,
                    "group.id",
                    group,
                    "max.poll.records",
                    50,
                    "share.acquire.mode",
                    "record_limit",
                    "share.acknowledgement.mode",
                    "explicit");
            try (KafkaShareConsumer<String, String> consumer =
                    new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
                consumer.subscribe(List.of(topic));
                while (!stopped) {
                    work(consumer);
                }
            } catch (RuntimeException e) {
                faults.add(e.toString());
            }
        }

        private void work(KafkaShareConsumer<String, String> consumer) {
            List<Long> offsets = new ArrayList<>();
            for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(200))) {
                if (accepted.contains(record.offset())) {
                    faults.add(record.offset() + " has come again");
                }
                read.add(record.offset());
                consumer.acknowledge(record);
                offsets.add(record.offset());
            }
            if (!offsets.isEmpty() && consumer.commitSync().values().stream().noneMatch(error -> error.isPresent())) {
                accepted.addAll(offsets);
            }
        }
    }

    @Override
    public void close() {
        stopped = true;
        await().atMost(Duration.ofSeconds(PATIENCE_S))
                .until(() -> members.stream().noneMatch(Thread::isAlive));
    }
}
