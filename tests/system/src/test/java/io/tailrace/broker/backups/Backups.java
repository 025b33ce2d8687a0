// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backups;

import static io.tailrace.support.Eventually.TIMEOUT;
import static io.tailrace.support.Eventually.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.backup.format.BackupFolder;
import io.tailrace.broker.backup.format.PointName;
import io.tailrace.broker.command.Commands;
import io.tailrace.broker.store.DirectoryStore;
import io.tailrace.broker.store.ObjectStore;
import io.tailrace.cli.CommandLine;
import io.tailrace.support.LiveFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** A backup in a directory, and the commands that tests run on it. */
public record Backups(Path place) {

    static final String SECRET = "the secret of the tests";

    /** For a node that writes here; {@code more} are pairs of key and value. */
    public String[] settings(String... more) {
        Stream<String> own = Stream.of(
                "backup.to",
                place.toString(),
                "backup.secret",
                SECRET,
                "backup.interval.ms",
                "50",
                "backup.partition.wait.ms",
                "3600000", // a slow machine must not make points partial
                "backup.verify.bytes.per.second",
                "1000000000",
                "offsets.topic.num.partitions",
                "2",
                "transaction.state.log.num.partitions",
                "2");
        return Stream.concat(own, Stream.of(more)).toArray(String[]::new);
    }

    /** The times of the complete points in all folders, oldest first. */
    List<Instant> points() throws IOException {
        List<Instant> times = new ArrayList<>();
        try (ObjectStore store = new DirectoryStore(place, TIMEOUT.toMillis())) {
            for (String folder : BackupFolder.names(store)) {
                store.list(folder + "/points", leaf -> PointName.parse(leaf)
                        .filter(PointName::isComplete)
                        .ifPresent(point -> times.add(Instant.ofEpochMilli(point.timeMs()))));
            }
        }
        return times.stream().sorted().toList();
    }

    /** Waits for a point that has all that happened until now. The next one may have begun earlier, so it takes two. */
    public Instant awaitPoint() {
        Instant now = Instant.now();
        return await().pollInterval(Duration.ofMillis(20))
                .until(() -> points().stream().filter(now::isBefore).toList(), later -> later.size() >= 2)
                .getLast();
    }

    /** Runs {@code tailrace restore} for a node with this directory, and returns its output or its error. */
    public String restore(Path data, String... words) {
        List<String> all = new ArrayList<>(List.of("restore", "-o", "log.dirs=" + data));
        if (!List.of(words).contains("--from")) {
            all.addAll(List.of("--from", place.toString()));
        }
        all.addAll(List.of("-o", "backup.secret=" + SECRET));
        all.addAll(List.of(words));
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        ByteArrayOutputStream error = new ByteArrayOutputStream();
        int code = Commands.run(
                new PrintStream(printed, true, UTF_8), new PrintStream(error, true, UTF_8), all.toArray(String[]::new));
        return printed.toString(UTF_8)
                + (code == 0 ? "" : error.toString(UTF_8).strip().replaceFirst("^(tailrace: )?", "failed: "));
    }

    /** Runs a command that talks to a cluster, and returns its output and its exit code. */
    public static String command(BrokerFixture node, String... words) {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(printed, true, UTF_8);
        OptionalInt code = new CommandLine(Map.of("restore", ""), () -> "", InputStream.nullInputStream(), out, out)
                .run(Stream.concat(Stream.of(words), Stream.of("-s", node.address()))
                        .toArray(String[]::new));
        return printed.toString(UTF_8) + "exit " + code.orElseThrow();
    }

    /** Waits until {@code tailrace backup status} prints all of these texts. */
    static void awaitStatus(BrokerFixture node, String... texts) {
        await().untilAsserted(
                        () -> assertThat(command(node, "backup", "status")).contains(texts));
    }

    /**
     * The sorted objects in the folders of this name. Leaves out unfinished uploads, which a node that stops may leave
     * behind with any length, also without a byte.
     */
    List<Path> objects(String kind) throws IOException {
        return files(place).stream()
                .filter(it -> it.getParent().endsWith(kind) && !it.toString().endsWith(".tmp"))
                .toList();
    }

    static void flipABit(Path object) throws IOException {
        byte[] bytes = Files.readAllBytes(object);
        bytes[bytes.length / 2] ^= 1;
        Files.write(object, bytes);
    }

    static List<Path> files(Path root) throws IOException {
        return LiveFiles.below(root);
    }

    static void copy(Path from, Path to) throws IOException {
        for (Path file : files(from)) {
            Path target = to.resolve(from.relativize(file));
            Files.createDirectories(target.getParent());
            Files.copy(file, target);
        }
    }

    /** The committed records of a partition as {@code offset:key=value}. */
    static List<String> records(BrokerFixture node, TopicPartition partition) {
        List<String> records = new ArrayList<>();
        try (KafkaConsumer<byte[], byte[]> consumer =
                node.consumer(partition, "isolation.level", "read_committed", "fetch.max.wait.ms", "10")) {
            long end = consumer.endOffsets(List.of(partition)).get(partition);
            await().pollInSameThread().pollInterval(Duration.ZERO).until(() -> {
                consumer.poll(Duration.ofMillis(20))
                        .forEach(it -> records.add(it.offset() + ":" + text(it.key()) + "=" + text(it.value())));
                return consumer.position(partition) >= end;
            });
        }
        return records;
    }

    static ProducerRecord<byte[], byte[]> record(TopicPartition partition, String key, String value) {
        return new ProducerRecord<>(
                partition.topic(), partition.partition(), key.getBytes(UTF_8), value.getBytes(UTF_8));
    }

    private static String text(byte[] bytes) {
        return bytes == null ? "" : new String(bytes, UTF_8);
    }
}
