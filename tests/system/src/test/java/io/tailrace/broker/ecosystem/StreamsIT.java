// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.ecosystem;

import static io.tailrace.support.Eventually.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.tools.KafkaTools;
import io.tailrace.support.Golden;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.ListStreamsGroupOffsetsSpec;
import org.apache.kafka.clients.admin.StreamsGroupDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A word count of Kafka Streams in two instances, with a store, a window and a join. It uses repartition topics, which are purged
 * after reading, and changelogs, from which a successor restores the counts. It runs with the classic protocol, where Streams
 * assigns the tasks, and as a streams group, where the broker does. It runs at least once, and exactly once, where an instance
 * reads, counts and writes in one transaction.
 */
@Tag("ecosystem")
@Timeout(600)
final class StreamsIT {

    private static final int PARTITIONS = 4;
    private static final int WORDS = 40;
    private static final String APPLICATION = "words";
    private static final String EXACTLY_ONCE = "exactly_once_v2";
    private static final String[] SETTINGS = {
        "group.streams.num.standby.replicas", "1",
        "group.streams.session.timeout.ms", "6000",
        "group.streams.min.session.timeout.ms", "6000"
    };
    private static final long MINUTE_MS = 60_000;
    private static final long FIRST_MINUTE_MS = System.currentTimeMillis() / MINUTE_MS * MINUTE_MS;
    private static final int LINES_A_MINUTE = 2_500;
    private static final String STREAMS = "streams";
    private static final Path TOOLS = Golden.REPOSITORY.resolve("verticles/target/kafka-tools");
    private static final String PROGRAM = Path.of("src", "test", "resources", "ecosystem", "WordCount.java")
            .toAbsolutePath()
            .toString();

    @TempDir
    Path dir;

    private final Map<String, Long> expected = new HashMap<>();
    private final Map<String, Long> counted = new HashMap<>();
    private final List<EcosystemProcess> instances = new ArrayList<>();
    private String guarantee;
    private String protocol;
    private int lines;
    private int repeated;

    @ParameterizedTest
    @CsvSource({"at_least_once, classic", EXACTLY_ONCE + ", classic", EXACTLY_ONCE + ", " + STREAMS})
    void nothingIsLeftUncountedWhenTheBrokerRestartsAndAnInstanceIsKilled(String guarantee, String protocol)
            throws Exception {
        this.guarantee = guarantee;
        this.protocol = protocol;
        try (BrokerFixture node = BrokerFixture.startToRestart(dir.resolve("data"), SETTINGS);
                Admin admin = node.admin();
                KafkaProducer<byte[], byte[]> producer = node.producer();
                KafkaConsumer<byte[], byte[]> counts =
                        node.consumer(node.topic("counts", PARTITIONS), "isolation.level", "read_committed")) {
            counts.assign(IntStream.range(0, PARTITIONS)
                    .mapToObj(partition -> new TopicPartition("counts", partition))
                    .toList());
            node.topic("text", PARTITIONS);
            node.topic("weights", PARTITIONS);
            weigh(producer);
            EcosystemProcess first = launch(node);
            launch(node);
            eventually(() -> assertShared(admin, 2));
            write(producer, 2_000);
            eventually(() -> {
                read(counts);
                assertThat(counted).as("nothing was disturbed: exactly").isEqualTo(expected);
            });

            node.restart();
            write(producer, 1_000);
            first.kill();
            write(producer, 1_000);
            eventually(() -> assertShared(admin, 1));
            eventually(() -> assertAllCounted(counts));

            EcosystemProcess third = launch(node);
            eventually(() -> assertShared(admin, 2));
            write(producer, 1_000);
            third.stop();
            write(producer, 1_000);
            eventually(() -> assertShared(admin, 1));
            eventually(() -> assertAllCounted(counts));
            if (guarantee.equals(EXACTLY_ONCE)) {
                assertThat(counted).isEqualTo(expected);
                assertThat(repeated).isZero();
            }
            if (protocol.equals(STREAMS)) {
                toolsServeTheGroup(node, admin);
            }
        } catch (AssertionError | Exception e) {
            throw new AssertionError(
                    instances.stream().map(EcosystemProcess::output).toList().toString(), e);
        } finally {
            instances.forEach(EcosystemProcess::close);
        }
    }

    private EcosystemProcess launch(BrokerFixture node) throws IOException {
        Path home = dir.resolve("instance-" + instances.size());
        EcosystemProcess instance = EcosystemProcess.start(
                home,
                PROGRAM,
                node.address(),
                APPLICATION,
                "text",
                "counts",
                home.resolve("state").toString(),
                guarantee,
                protocol);
        instances.add(instance);
        return instance;
    }

    /** Stable, with so many members, of which each has work. */
    private void assertShared(Admin admin, int members) throws Exception {
        if (protocol.equals(STREAMS)) {
            StreamsGroupDescription group = admin.describeStreamsGroups(List.of(APPLICATION))
                    .describedGroups()
                    .get(APPLICATION)
                    .get(60, TimeUnit.SECONDS);
            assertThat(group.groupState()).isEqualTo(GroupState.STABLE);
            assertThat(group.members()).hasSize(members).allSatisfy(member -> assertThat(
                            member.assignment().activeTasks())
                    .isNotEmpty());
            return;
        }
        ConsumerGroupDescription group = admin.describeConsumerGroups(List.of(APPLICATION))
                .describedGroups()
                .get(APPLICATION)
                .get(60, TimeUnit.SECONDS);
        assertThat(group.groupState()).isEqualTo(GroupState.STABLE);
        assertThat(group.members()).hasSize(members).allSatisfy(member -> assertThat(
                        member.assignment().topicPartitions())
                .isNotEmpty());
    }

    /** A word weighs its number and one. */
    private static void weigh(KafkaProducer<byte[], byte[]> producer) {
        for (int word = 0; word < WORDS; word++) {
            byte[] weight = ByteBuffer.allocate(Long.BYTES).putLong(word + 1L).array();
            producer.send(new ProducerRecord<>("weights", ("w" + word).getBytes(UTF_8), weight));
        }
        producer.flush();
    }

    /** {@code kafka-streams-groups.sh}: its output for a live group, and its changes to a group without members. */
    private void toolsServeTheGroup(BrokerFixture node, Admin admin) throws Exception {
        try (KafkaTools tools = KafkaTools.start(TOOLS)) {
            Function<String, String> run = command -> {
                String[] args = ("--bootstrap-server " + node.address() + ' ' + command).split(" ");
                return tools.run("kafka-streams-groups", args).printed();
            };
            assertThat(run.apply("--list")).contains(APPLICATION);
            assertThat(run.apply("--describe --members --verbose --group words"))
                    .contains("ACTIVE: 0:[0,1,2,3]");
            assertThat(run.apply("--delete --group words")).contains("not EMPTY");
            for (EcosystemProcess instance : instances) {
                instance.stop();
            }
            eventually(() ->
                    assertThat(run.apply("--describe --state --group words")).contains("Empty"));
            assertThat(run.apply("--reset-offsets --to-earliest --input-topic text --group words --execute"))
                    .contains("text");
            assertThat(offsetsOfText(admin)).containsOnly(0L);
            assertThat(run.apply("--delete --delete-all-internal-topics --group words"))
                    .doesNotContain("Error");
            assertThat(run.apply("--list")).doesNotContain(APPLICATION);
            assertThat(admin.listTopics().names().get(60, TimeUnit.SECONDS))
                    .containsExactlyInAnyOrder("text", "counts", "weights");
        }
    }

    private static List<Long> offsetsOfText(Admin admin) throws Exception {
        return admin
                .listStreamsGroupOffsets(Map.of(APPLICATION, new ListStreamsGroupOffsetsSpec()))
                .partitionsToOffsetAndMetadata(APPLICATION)
                .get(60, TimeUnit.SECONDS)
                .entrySet()
                .stream()
                .filter(committed -> committed.getKey().topic().equals("text"))
                .map(committed -> committed.getValue().offset())
                .toList();
    }

    private void write(KafkaProducer<byte[], byte[]> producer, int count) {
        for (int i = 0; i < count; i++, lines++) {
            int[] words = {lines % WORDS, (lines * 7 + 3) % WORDS};
            String line = "w" + words[0] + " w" + words[1];
            long minute = FIRST_MINUTE_MS + lines / LINES_A_MINUTE * MINUTE_MS;
            producer.send(new ProducerRecord<>("text", lines % PARTITIONS, minute, null, line.getBytes(UTF_8)));
            for (int word : words) {
                expected.merge("w" + word, 1L, Long::sum);
                expected.merge("w" + word + "@" + minute, 1L, Long::sum);
                expected.merge("w" + word + "*", word + 1L, Long::sum);
            }
        }
        producer.flush();
    }

    private void read(KafkaConsumer<byte[], byte[]> counts) {
        for (ConsumerRecord<byte[], byte[]> record : counts.poll(Duration.ofMillis(200))) {
            long count = ByteBuffer.wrap(record.value()).getLong();
            Long before = counted.put(new String(record.key(), UTF_8), count);
            if (before != null && count <= before) {
                repeated++;
            }
        }
    }

    /** Records in flight when an instance died may be counted twice. */
    private void assertAllCounted(KafkaConsumer<byte[], byte[]> counts) {
        read(counts);
        assertThat(expected)
                .allSatisfy((word, count) ->
                        assertThat(counted.getOrDefault(word, 0L)).as(word).isGreaterThanOrEqualTo(count));
    }
}
