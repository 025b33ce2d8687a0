// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.foreign;

import static io.tailrace.support.Eventually.await;
import static io.tailrace.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.NodeJvm;
import io.tailrace.broker.chaos.History;
import io.tailrace.broker.chaos.NumberedProducer;
import io.tailrace.broker.chaos.Operation;
import io.tailrace.broker.chaos.Operation.Accepted;
import io.tailrace.broker.chaos.Operation.Commit;
import io.tailrace.broker.chaos.Operation.Mode;
import io.tailrace.broker.chaos.Operation.Outcome;
import io.tailrace.broker.chaos.Operation.Poll;
import io.tailrace.broker.chaos.Operation.Seen;
import io.tailrace.broker.group.Stickiness;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;

/**
 * Consumers in processes of their own that share a topic, a producer that fills it, and the rules that must hold whatever happens to them.
 *
 * <p><b>No committed record is read twice.</b> The members made of kafkajs and of the Java consumer commit and say when that was answered:
 * whatever is read later must be beyond. kcat commits by itself, every half a second, and does not say so. A member that leaves, or that gives a
 * partition up, commits the records that it printed, so a record may come twice only if its first reader was killed; and only at or beyond the offset
 * that the broker had for the partition when that reader was dead, before its session ended.
 */
final class ProcessFleet implements AutoCloseable {

    enum Client {
        KCAT,
        KAFKAJS,
        JAVA;

        /** kafkajs has no sticky assignor, only one that deals the partitions out in turn. */
        boolean isSticky() {
            return this != KAFKAJS;
        }
    }

    private static final Duration TIMEOUT = Duration.ofSeconds(150);
    private static final String TOPIC = "shared";
    private static final int RECORDS_PER_SECOND = 200;
    private static final String GROUP = "foreigners";

    private final Client client;
    private final BrokerFixture node;
    private final Path dir;
    private final int partitions;
    private final Admin admin;
    private final List<Member> members = new ArrayList<>();
    private final List<Member> all = new ArrayList<>();
    private final History sends = new History();
    private final NumberedProducer producer;
    /** The partitions of each member when the group was last stable, by member id. */
    private Map<String, Set<TopicPartition>> shares = Map.of();

    /** A process; {@code committed} has the offsets that the broker had when it was dead, by partition, if it was killed. */
    private static final class Member {
        final Process process;
        final Path output;
        Map<Integer, Long> committed = Map.of();
        boolean killed;

        Member(Process process, Path output) {
            this.process = process;
            this.output = output;
        }

        /** kcat commits all that it prints, unless it is killed first. */
        boolean hasCommitted(Seen record) {
            return !killed
                    || record.offset()
                            < committed.getOrDefault(record.partition().partition(), 0L);
        }
    }

    ProcessFleet(Client client, BrokerFixture node, Path dir, int partitions) throws IOException {
        this.client = client;
        this.node = node;
        this.dir = Files.createDirectories(dir);
        this.partitions = partitions;
        this.admin = node.admin();
        node.topic(TOPIC, partitions);
        producer =
                new NumberedProducer(node.address(), Map.of(), NumberedProducer.partitionsOf(TOPIC, partitions), sends);
        producer.start(RECORDS_PER_SECOND);
    }

    void join(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            Path output = dir.resolve("member-" + all.size());
            Process process = new ProcessBuilder(command())
                    .directory((client == Client.KAFKAJS ? ForeignTools.KAFKAJS : dir).toFile())
                    .redirectInput(
                            ProcessBuilder.Redirect.from(Path.of("/dev/null").toFile()))
                    .redirectOutput(output.toFile())
                    .redirectError(dir.resolve("errors-" + all.size()).toFile())
                    .start();
            Member member = new Member(process, output);
            members.add(member);
            all.add(member);
        }
    }

    private List<String> command() {
        return switch (client) {
            case KAFKAJS -> List.of("node", "member.js", node.address(), GROUP, TOPIC);
            case KCAT ->
                List.of(
                        "kcat",
                        "-b",
                        node.address(),
                        "-u",
                        "-f",
                        "R %p %o %s 0\n",
                        "-X",
                        "auto.offset.reset=earliest",
                        "-X",
                        "auto.commit.interval.ms=500",
                        "-X",
                        "session.timeout.ms=6000",
                        "-X",
                        "heartbeat.interval.ms=500",
                        "-X",
                        "partition.assignment.strategy=cooperative-sticky",
                        "-G",
                        GROUP,
                        TOPIC);
            case JAVA -> javaCommand();
        };
    }

    private List<String> javaCommand() {
        List<String> command = NodeJvm.program(
                List.of("-Xmx64m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"), MemberProcess.class.getName());
        command.addAll(List.of(node.address(), GROUP, TOPIC));
        return command;
    }

    /**
     * The members end as they would on Ctrl-C: they commit and leave. On that signal kcat 1.7 drops its current record but still
     * commits it, so it must have none.
     */
    void leave(int count) throws InterruptedException {
        if (client == Client.KCAT) {
            readAll();
            end(count);
            producer.start(RECORDS_PER_SECOND);
        } else {
            end(count);
        }
    }

    private void end(int count) throws InterruptedException {
        List<Member> leaving = List.copyOf(members.subList(0, count));
        leaving.forEach(member -> member.process.destroy());
        for (Member member : leaving) {
            assertThat(member.process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                    .isTrue();
        }
        members.removeAll(leaving);
    }

    /** As {@code kill -9}, all at the same moment. */
    void kill(int count) throws Exception {
        List<Member> dying = List.copyOf(members.subList(0, count));
        dying.forEach(member -> member.process.destroyForcibly());
        for (Member member : dying) {
            assertThat(member.process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                    .isTrue();
        }
        // No other member can have committed for them: their sessions last for seconds yet.
        Map<Integer, Long> committed = committed();
        for (Member member : dying) {
            member.killed = true;
            member.committed = committed;
        }
        members.removeAll(dying);
    }

    private Map<Integer, Long> committed() throws Exception {
        Map<TopicPartition, OffsetAndMetadata> stored = admin.listConsumerGroupOffsets(GROUP)
                .partitionsToOffsetAndMetadata()
                .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        Map<Integer, Long> committed = new HashMap<>();
        stored.forEach((partition, offset) -> committed.put(partition.partition(), offset.offset()));
        return committed;
    }

    /**
     * Waits until the group is stable, each partition has one member, each member has some, and each reads something. With a
     * sticky assignor, no partition may have moved between the earlier members.
     */
    void untilShared(String when) {
        Map<String, Set<TopicPartition>> now = new HashMap<>();
        await().alias(when)
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(200))
                .ignoreExceptions()
                .untilAsserted(() -> {
                    ConsumerGroupDescription group = admin.describeConsumerGroups(List.of(GROUP))
                            .describedGroups()
                            .get(GROUP)
                            .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
                    assertThat(group.groupState()).isEqualTo(GroupState.STABLE);
                    assertThat(group.members()).hasSize(members.size());
                    now.clear();
                    List<TopicPartition> held = new ArrayList<>();
                    for (MemberDescription member : group.members()) {
                        assertThat(member.assignment().topicPartitions()).isNotEmpty();
                        now.put(member.consumerId(), member.assignment().topicPartitions());
                        held.addAll(member.assignment().topicPartitions());
                    }
                    assertThat(held).hasSize(partitions).doesNotHaveDuplicates();
                });
        if (client.isSticky()) {
            assertThat(Stickiness.needlessMoves(shares, now)).as(when).isEmpty();
        }
        shares = now;
        Map<Member, Integer> before = new HashMap<>();
        members.forEach(member -> before.put(member, deliveries(member).size()));
        await().alias(when + ": work goes on")
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(200))
                .untilAsserted(() -> assertThat(members).allSatisfy(member -> assertThat(deliveries(member))
                        .hasSizeGreaterThan(before.getOrDefault(member, 0))));
    }

    private void readAll() {
        producer.stop();
        assertThat(sends.sends(false)).isEmpty();
        eventually(
                TIMEOUT,
                () -> assertThat(history().unreadCount()).as("unread records").isZero());
    }

    /** Stops the producer, waits until the members have read all records, and checks the history. */
    void finish() {
        readAll();
        if (client != Client.KCAT) {
            eventually(() -> assertThat(all.stream()
                            .flatMap(this::commits)
                            .map(Commit::partition)
                            .distinct())
                    .as("partitions of which a commit is known")
                    .hasSize(partitions));
        }
        History history = history();
        history.assertNone(history.anomalies(), "at the end");
    }

    /** Merges the members' output by time. Within one millisecond, reads come before commits. */
    private History history() {
        History history = new History();
        sends.operations().forEach(history::add);
        // Commits are read first, so that the reads which they cover are in the files.
        List<Commit> commits = all.stream().flatMap(this::commits).toList();
        List<Poll> polls =
                all.stream().flatMap(member -> deliveries(member).stream()).toList();
        Stream.<Operation>concat(polls.stream(), commits.stream())
                .sorted(Comparator.comparingLong(
                        it -> it instanceof Poll poll ? poll.endedMs() : ((Commit) it).endedMs()))
                .forEach(history::add);
        if (client == Client.KCAT) {
            for (Poll poll : polls) {
                Seen record = poll.seen().getFirst();
                if (all.get(poll.consumer()).hasCommitted(record)) {
                    history.add(new Accepted(poll.consumer(), record.partition(), record.offset()));
                }
            }
        } else {
            all.stream()
                    .filter(member -> member.killed)
                    .map(this::commitInFlight)
                    .forEach(history::add);
        }
        return history;
    }

    /**
     * Returns the commit that a killed member may have sent for its last record. The checker takes a consumer's group from its
     * commits, and the member may have died before it printed its first one.
     */
    private Commit commitInFlight(Member member) {
        Poll last = deliveries(member).getLast();
        Seen record = last.seen().getFirst();
        return new Commit(
                last.consumer(), GROUP, record.partition(), record.offset() + 1, last.endedMs(), Outcome.UNKNOWN);
    }

    private Stream<Commit> commits(Member member) {
        return lines(member, "C", 4).stream()
                .map(words -> new Commit(
                        all.indexOf(member),
                        GROUP,
                        partition(words[1]),
                        Long.parseLong(words[2]),
                        Long.parseLong(words[3]),
                        Outcome.OK));
    }

    /** Members do not print their assignments, so each record has a span of its own. */
    private List<Poll> deliveries(Member member) {
        List<Poll> polls = new ArrayList<>();
        for (String[] words : lines(member, "R", 5)) {
            Seen record = new Seen(partition(words[1]), Long.parseLong(words[2]), Long.parseLong(words[3]));
            polls.add(new Poll(
                    all.indexOf(member), Mode.SUBSCRIBE, polls.size(), Long.parseLong(words[4]), List.of(record)));
        }
        return polls;
    }

    private static TopicPartition partition(String index) {
        return new TopicPartition(TOPIC, Integer.parseInt(index));
    }

    /** Whole lines only: the last one of a process that was killed may be cut off. */
    private static List<String[]> lines(Member member, String kind, int words) {
        try {
            String printed = Files.exists(member.output) ? Files.readString(member.output) : "";
            return printed.substring(0, printed.lastIndexOf('\n') + 1)
                    .lines()
                    .filter(line -> line.startsWith(kind + ' '))
                    .map(line -> line.split(" "))
                    .filter(line -> line.length == words)
                    .toList();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    public void close() {
        for (Member member : all) {
            member.process
                    .destroyForcibly()
                    .onExit()
                    .orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                    .join();
        }
        producer.close();
        admin.close();
    }
}
