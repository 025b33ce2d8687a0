// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import static io.tailrace.broker.StockClients.createTopics;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Short-lived tiered topics, each with a transactional producer and a group of its own. They must leave nothing behind. */
final class ChurnActivity extends Activity {

    private static final String PREFIX = "short-";
    private static final int RECORDS = 6;

    private int begun;
    private int completed;

    ChurnActivity(SecuredCluster cluster, EverythingOptions options) {
        super(cluster, options);
    }

    @Override
    void begin() {
        startWriter(repeating("churn", 10_000, this::live));
    }

    private void live(Random random) throws Exception {
        deleteTopics();
        String name = PREFIX + begun++;
        NewTopic topic = new NewTopic(name, 1, (short) 3).configs(SecuredCluster.tiered(2_048, -1));
        createTopics(cluster.admin(), topic);
        List<String> values =
                IntStream.range(0, RECORDS).mapToObj(it -> name + "/" + it).toList();
        Map<String, Object> config = cluster.client(SecuredCluster.APP);
        config.put("transactional.id", name);
        config.put("compression.type", List.of("none", "gzip", "lz4", "zstd").get(random.nextInt(4)));
        var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        try {
            producer.initTransactions();
            producer.beginTransaction();
            for (String value : values) {
                byte[] padding = new byte[500];
                random.nextBytes(padding);
                producer.send(new ProducerRecord<>(name, Base64.getEncoder().encodeToString(padding), value))
                        .get(30, TimeUnit.SECONDS);
            }
            producer.commitTransaction();
        } finally {
            producer.close(Duration.ZERO);
        }
        expect(
                "what the group read from " + name,
                consume(name, random.nextBoolean() ? "classic" : "consumer"),
                values);
        completed++;
    }

    private List<String> consume(String name, String protocol) throws TimeoutException {
        List<String> values = new ArrayList<>();
        long deadlineMs = history.nowMs() + 30_000;
        try (var consumer = cluster.consumer(Map.of("group.id", name, "group.protocol", protocol))) {
            consumer.subscribe(List.of(name));
            Set<Long> offsets = new HashSet<>();
            while (values.size() < RECORDS) {
                if (history.nowMs() > deadlineMs) {
                    throw new TimeoutException(name + " has delivered only " + values);
                }
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(300))) {
                    if (offsets.add(record.offset())) { // a rebalance repeats uncommitted records
                        values.add(new String(record.value(), UTF_8));
                    }
                }
            }
            consumer.commitSync();
        }
        return values;
    }

    /** The groups are not deleted. They must expire by themselves once their topics are gone. */
    private void deleteTopics() throws Exception {
        Admin admin = cluster.admin();
        List<String> names = admin.listTopics().names().get().stream()
                .filter(it -> it.startsWith(PREFIX))
                .toList();
        admin.deleteTopics(names).all().get();
    }

    @Override
    void check() throws InterruptedException {
        Random random = new Random(nextSeed());
        referee.await("a new topic works", () -> {
            live(random);
            deleteTopics();
            return "";
        });
        referee.say("short-lived topics: " + completed + " of " + begun + " were not interrupted");
    }
}
