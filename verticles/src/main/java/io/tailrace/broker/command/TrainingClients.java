// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The clients of {@link WarmUpCommand}. They create topics, produce and fetch. To cover the common paths, they use both
 * acks=1 and acks=all, and both synced and unsynced topics. {@link TrainingBrowsers} then use the gateway.
 *
 * <p>They run in another process, because a node keeps its whole class archive in memory and never uses their classes.
 */
final class TrainingClients {

    private static final int PARTITIONS = 12;
    private static final int RECORDS = 2_000;
    private static final int RECORD_BYTES = 1_000;

    /** Small batches, because the training needs many requests, not many bytes. */
    private static final int BATCH_BYTES = 8 << 10;

    /** Generous, because the launcher runs the training at the lowest priority. */
    private static final long TIMEOUT_MINUTES = 10;

    private TrainingClients() {}

    /** Runs the clients against the given nodes, and returns when they have finished. */
    static void runInOwnProcess(String bootstrap, int replicas, String gateway)
            throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-Xms32m",
                        "-Xmx256m",
                        "-XX:ActiveProcessorCount=2",
                        "-cp",
                        System.getProperty("java.class.path"),
                        TrainingClients.class.getName(),
                        bootstrap,
                        Integer.toString(replicas),
                        gateway)
                .redirectOutput(ProcessBuilder.Redirect.INHERIT)
                .redirectError(ProcessBuilder.Redirect.INHERIT);
        // These may name an agent, whose port is taken.
        builder.environment().keySet().removeAll(List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS"));
        Process clients = builder.start();
        try {
            if (!clients.waitFor(TIMEOUT_MINUTES, TimeUnit.MINUTES)) {
                throw new IOException("the clients of the warm-up did not finish in " + TIMEOUT_MINUTES + " minutes");
            }
            if (clients.exitValue() != 0) {
                throw new IOException("the clients of the warm-up exited with " + clients.exitValue());
            }
        } finally {
            clients.destroyForcibly();
        }
    }

    /** Takes the bootstrap servers, the replication factor, and the address of a gateway. */
    public static void main(String[] args) throws Exception {
        // The launcher kills an interrupted training run, and the clients would then wait for its nodes forever.
        var unused = ProcessHandle.current().parent().orElseThrow().onExit().thenRun(() -> Runtime.getRuntime()
                .halt(1));
        String bootstrap = args[0];
        short replicas = Short.parseShort(args[1]);
        Map<String, String> neverSynced = Map.of("flush.messages", Long.toString(Long.MAX_VALUE));
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            admin.createTopics(List.of(
                            new NewTopic("synced", PARTITIONS, replicas),
                            new NewTopic("unsynced", PARTITIONS, replicas).configs(neverSynced)))
                    .all()
                    .get();
        }
        for (String topic : List.of("unsynced", "synced")) {
            for (String acks : List.of("1", "all")) {
                produce(bootstrap, topic, acks);
            }
            consume(bootstrap, topic);
        }
        TrainingBrowsers.run(args[2], "synced");
    }

    private static void produce(String bootstrap, String topic, String acks) {
        Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", bootstrap, "batch.size", BATCH_BYTES));
        settings.put("acks", acks);
        settings.put("enable.idempotence", acks.equals("all"));
        try (KafkaProducer<byte[], byte[]> producer =
                new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            for (int i = 0; i < RECORDS; i++) {
                var unused = producer.send(new ProducerRecord<>(topic, i % PARTITIONS, null, new byte[RECORD_BYTES]));
            }
        }
    }

    private static void consume(String bootstrap, String topic) {
        List<TopicPartition> partitions = IntStream.range(0, PARTITIONS)
                .mapToObj(partition -> new TopicPartition(topic, partition))
                .toList();
        try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(
                Map.of("bootstrap.servers", bootstrap, "auto.offset.reset", "earliest", "fetch.max.bytes", BATCH_BYTES),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer())) {
            consumer.assign(partitions);
            int seen = 0;
            while (seen < 2 * RECORDS) {
                seen += consumer.poll(Duration.ofSeconds(1)).count();
            }
        }
    }
}
