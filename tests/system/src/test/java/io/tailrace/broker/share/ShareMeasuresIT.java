// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.AnyBroker;
import io.tailrace.support.TestOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * How quick share groups are with Kafka's own consumers, and that they miss nothing; the rates are printed, and mean something only
 * with {@code tailrace.full}. The broker is a process of its own; {@code -Dtailrace.test.broker} chooses another one ({@link AnyBroker}).
 */
@Tag("share-groups")
class ShareMeasuresIT {

    /** Even the quick size is many times the number of records that a group may have in flight. */
    private static final int RECORDS =
            Integer.getInteger("tailrace.shares.records", TestOptions.size(100_000, 1_000_000));

    private static final int ROUNDS = Integer.getInteger("tailrace.shares.rounds", TestOptions.size(1, 2));
    private static final long HELD_NS = TimeUnit.SECONDS.toNanos(Long.getLong("tailrace.shares.held.seconds", 0));
    private static final int KEYED_S = Integer.getInteger("tailrace.shares.keyed.seconds", TestOptions.size(15, 60));
    private static final int WORKERS = 32;
    private static final int WORK_MS = Integer.getInteger("tailrace.shares.work.ms", TestOptions.size(5, 20));

    /** Without a new record for so long, a group has come to a stand. */
    private static final long STALL_NS = TimeUnit.SECONDS.toNanos(40);

    @TempDir
    static Path dir;

    private static AnyBroker broker;

    @BeforeAll
    static void start() throws Exception {
        broker = AnyBroker.apart(dir);
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    private static String group(String name, Map<String, String> settings) throws Exception {
        String group = AnyBroker.name(name);
        List<AlterConfigOp> all = new ArrayList<>();
        all.add(new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET));
        settings.forEach(
                (key, value) -> all.add(new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET)));
        try (Admin admin = broker.admin()) {
            admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), all))
                    .all()
                    .get(60, TimeUnit.SECONDS);
        }
        return group;
    }

    /** {@code settings} are pairs of key and value. */
    private static KafkaShareConsumer<String, String> join(String group, String topic, Object... settings) {
        Map<String, Object> config = new HashMap<>(Map.of("bootstrap.servers", broker.address(), "group.id", group));
        for (int i = 0; i < settings.length; i += 2) {
            config.put((String) settings[i], settings[i + 1]);
        }
        KafkaShareConsumer<String, String> consumer =
                new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(topic));
        return consumer;
    }

    @Test
    void oneHeldRecordStopsNoOtherConsumer() throws Exception {
        String topic = AnyBroker.name("behind-one");
        broker.topic(topic, 1);
        try (KafkaProducer<String, String> producer = broker.textProducer()) {
            String value = "v".repeat(100);
            for (int i = 0; i < RECORDS; i++) {
                var unused = producer.send(new ProducerRecord<>(topic, value));
            }
        }
        for (int round = 1; round <= ROUNDS; round++) {
            // Each goes first in half of the rounds: the later one has the warmer broker.
            Drain free = null;
            if (round % 2 == 1) {
                free = new Drain(group("free-" + round, Map.of()), topic, RECORDS);
                free.run();
            }
            Drain behind = drainBehindOne(group("held-" + round, Map.of()), topic);
            if (free == null) {
                free = new Drain(group("free-" + round, Map.of()), topic, RECORDS);
                free.run();
            }
            System.out.printf(
                    "share groups: 8 consumers read %s; behind a held record %s (%.0f %%)%n",
                    free, behind, 100 * behind.rate() / free.rate());
            assertThat(free.count()).isEqualTo(RECORDS);
            assertThat(behind.count()).isEqualTo(RECORDS - 1);
        }
    }

    /** One consumer keeps the first record for as long as the others take, or for longer. */
    private static Drain drainBehindOne(String group, String topic) throws Exception {
        Object[] one = {
            "share.acknowledgement.mode", "explicit", "share.acquire.mode", "record_limit", "max.poll.records", 1
        };
        long beganNs = System.nanoTime();
        try (var holder = join(group, topic, one);
                ExecutorService thread = Executors.newSingleThreadExecutor()) {
            ConsumerRecord<String, String> held = one(holder);
            Drain behind = new Drain(group, topic, RECORDS - 1);
            Future<?> draining = thread.submit(behind::run);
            while (!draining.isDone() || System.nanoTime() - beganNs < HELD_NS) {
                holder.acknowledge(held, AcknowledgeType.RENEW);
                assertThat(holder.commitSync().values()).allMatch(Optional::isEmpty);
                held = one(holder);
                TimeUnit.SECONDS.sleep(2);
            }
            draining.get();
            holder.acknowledge(held, AcknowledgeType.ACCEPT);
            assertThat(holder.commitSync().values()).allMatch(Optional::isEmpty);
            return behind;
        }
    }

    private static ConsumerRecord<String, String> one(KafkaShareConsumer<String, String> holder) {
        List<ConsumerRecord<String, String>> found = ShareClients.poll(holder);
        assertThat(found).singleElement().satisfies(record -> assertThat(record.offset())
                .isZero());
        return found.getFirst();
    }

    /** Eight consumers that accept all there is. */
    private static final class Drain {

        private final String group;
        private final String topic;
        private final int expected;
        private final BitSet offsets = new BitSet();
        private int count;
        private int deliveries;
        private long firstNs;
        private long lastNs = System.nanoTime();

        Drain(String group, String topic, int expected) {
            this.group = group;
            this.topic = topic;
            this.expected = expected;
        }

        void run() {
            together(8, member -> {
                try (var consumer = join(group, topic)) {
                    while (isGoingOn()) {
                        note(consumer.poll(Duration.ofMillis(200)));
                    }
                }
            });
        }

        private synchronized boolean isGoingOn() {
            return count() < expected && System.nanoTime() - lastNs < STALL_NS;
        }

        private synchronized void note(ConsumerRecords<String, String> found) {
            int before = count;
            for (ConsumerRecord<String, String> record : found) {
                if (!offsets.get((int) record.offset())) {
                    offsets.set((int) record.offset());
                    count++;
                }
            }
            deliveries += found.count();
            if (count > before) {
                lastNs = System.nanoTime();
                firstNs = firstNs == 0 ? lastNs : firstNs;
            }
        }

        synchronized int count() {
            return count;
        }

        synchronized double rate() {
            return count() * 1e9 / Math.max(1, lastNs - firstNs);
        }

        @Override
        public synchronized String toString() {
            return "%d records in %d deliveries, %.0f a second".formatted(count(), deliveries, rate());
        }
    }

    private interface Work {
        void run(int member) throws Exception;
    }

    /** Runs members of a group on threads of their own; returns when all have ended, and fails if one did. */
    private static void together(int members, Work work) {
        try (ExecutorService threads = Executors.newFixedThreadPool(members)) {
            List<Future<?>> working = new ArrayList<>();
            for (int i = 0; i < members; i++) {
                int member = i;
                working.add(threads.submit(() -> {
                    work.run(member);
                    return null;
                }));
            }
            for (Future<?> one : working) {
                one.get();
            }
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    /** At the full size, 32 consumers work for 20 ms on each record, and can process 1,600 a second. The quick size has as many records. */
    @Test
    void orderByKeyCostsLittle() throws Exception {
        String topic = AnyBroker.name("keyed");
        broker.topic(topic, 1);
        String group = group("keepers-of-order", Map.of("share.order", "key"));
        int possible = WORKERS * 1_000 / WORK_MS;
        try (KafkaProducer<String, String> producer = broker.textProducer()) {
            Random random = new Random(1);
            for (int i = 0; i < (KEYED_S + 30) * possible; i++) {
                var unused = producer.send(new ProducerRecord<>(topic, "k" + random.nextInt(10_000), "v"));
            }
        }
        Map<String, Long> newest = new ConcurrentHashMap<>();
        ConcurrentLinkedQueue<String> inversions = new ConcurrentLinkedQueue<>();
        AtomicInteger done = new AtomicInteger();
        CountDownLatch atWork = new CountDownLatch(WORKERS);
        together(WORKERS + 1, member -> {
            if (member == WORKERS) {
                assertThat(atWork.await(60, TimeUnit.SECONDS))
                        .as("all have had records")
                        .isTrue();
                int before = done.get();
                long beganNs = System.nanoTime();
                TimeUnit.SECONDS.sleep(KEYED_S);
                double rate = (done.get() - before) * 1e9 / (System.nanoTime() - beganNs);
                done.set(Integer.MIN_VALUE);
                System.out.printf(
                        "share groups: in order of 10,000 keys, %d consumers did %.0f records a second of %d (%.0f %%)%n",
                        WORKERS, rate, possible, 100 * rate / possible);
                return;
            }
            try (var consumer = join(group, topic, "share.acquire.mode", "record_limit", "max.poll.records", 10)) {
                boolean isNew = true;
                while (done.get() >= 0) {
                    ConsumerRecords<String, String> found = consumer.poll(Duration.ofMillis(200));
                    for (ConsumerRecord<String, String> record : found) {
                        Long before = newest.put(record.key(), record.offset());
                        if (before != null && before > record.offset()) {
                            inversions.add(record.key() + ": " + record.offset() + " after " + before);
                        }
                        TimeUnit.MILLISECONDS.sleep(WORK_MS);
                        done.incrementAndGet();
                    }
                    if (isNew && !found.isEmpty()) {
                        isNew = false;
                        atWork.countDown();
                    }
                }
            }
        });
        assertThat(inversions).isEmpty();
    }
}
