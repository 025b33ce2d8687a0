// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.cli;

import io.tailrace.client.cli.text.Moment;
import io.tailrace.client.cli.text.Table;
import io.tailrace.client.cli.wire.Cluster;
import io.tailrace.client.cli.wire.CommandException;
import io.tailrace.client.cli.wire.Retry;
import io.tailrace.protocol.mirror.MirrorProtocol;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/**
 * {@code tailrace mirror back}: produces the records that were committed here after the switch to the source, and moves the groups' offsets with them.
 *
 * <p>It keeps no state. It compares what both sides have after the switch, so a second run continues the first. In doubt it repeats a record, and never skips
 * one.
 */
final class MirrorBack {
    private final Cluster here;
    private final Cluster source;
    private final boolean isDryRun;
    private final Table table = new Table("TOPIC", "PARTITION", "SWITCHED-AT", "TO-COPY", "ONLY-AT-SOURCE", "OFFSETS");

    /** By group. Each becomes the source's offset when its partition is copied. */
    private final Map<String, Map<TopicPartition, Long>> offsets = new TreeMap<>();

    MirrorBack(Cluster here, Cluster source, boolean isDryRun) {
        this.here = here;
        this.source = source;
        this.isDryRun = isDryRun;
    }

    /** Returns a row for each partition. */
    Table run(List<String> topics) {
        if (Objects.equals(
                here.topics(List.of()).clusterId(), source.topics(List.of()).clusterId())) {
            throw new CommandException("the source is this cluster; name the old cluster, and this one with --server");
        }
        List<TopicPartition> partitions = GroupChanges.partitions(here, topics);
        checkSourceHas(partitions);
        Map<TopicPartition, Long> ends = ends(here, partitions);
        if (!isDryRun && !ends.equals(Offsets.committedEnds(here, partitions))) {
            throw new CommandException("transactions are open here; stop their producers, and wait until they end");
        }
        readGroups(topics);
        Map<TopicPartition, Long> sourceEnds = ends(source, partitions);
        for (TopicPartition partition : partitions) {
            long end = ends.getOrDefault(partition, 0L);
            sourceEnds.computeIfPresent(partition, (it, sourceEnd) -> sourceEnd + copy(it, end, sourceEnd));
        }
        if (!isDryRun) {
            if (!ends.equals(ends(here, partitions)) || !sourceEnds.equals(ends(source, partitions))) {
                throw new CommandException(
                        "producers still write, here or at the source; stop them, and run this again");
            }
            offsets.forEach((group, next) -> Retry.with(() -> {
                GroupChanges.commit(source, source.coordinator(group), group, next);
                return true;
            }));
        }
        return table;
    }

    private void checkSourceHas(List<TopicPartition> partitions) {
        Offsets.byTopic(partitions).forEach((topic, numbers) -> {
            if (!Topics.exists(source, topic)
                    || Topics.known(source, topic).partitions().size() < numbers.size()) {
                throw new CommandException("the source needs a topic " + topic + " with " + numbers.size()
                        + " partitions; create them there");
            }
        });
    }

    private static Map<TopicPartition, Long> ends(Cluster cluster, Collection<TopicPartition> partitions) {
        Map<TopicPartition, Long> ends = new HashMap<>(Offsets.at(cluster, partitions, Moment.LATEST));
        List<TopicPartition> missing =
                partitions.stream().filter(it -> !ends.containsKey(it)).toList();
        if (!missing.isEmpty()) {
            throw new CommandException(Offsets.withoutLeader(missing) + "; start its node, and run this again");
        }
        return ends;
    }

    private void readGroups(List<String> topics) {
        for (int node : here.nodes()) {
            List<String> groups = Groups.all(here, node).stream()
                    .filter(it -> !ShareGroups.isOne(it))
                    .map(ListedGroup::groupId)
                    .toList();
            offsets.putAll(Groups.committed(here, node, groups));
        }
        offsets.values().forEach(committed -> committed.keySet().removeIf(it -> !topics.contains(it.topic())));
        offsets.values().removeIf(Map::isEmpty);
    }

    /** Returns the number of records that the source lacked. */
    private long copy(TopicPartition partition, long end, long sourceEnd) {
        long switchedAt = Math.min(sourceEnd, Retry.with(() -> switchOffset(partition)));
        Records ours = new Records(TopicReader.between(here, partition, switchedAt, end));
        Records theirs = new Records(TopicReader.between(source, partition, switchedAt, sourceEnd));
        // The groups that are past the switch, by their offset here.
        TreeMap<Long, List<Map<TopicPartition, Long>>> waiting = new TreeMap<>();
        offsets.values().stream()
                .filter(it -> it.getOrDefault(partition, -1L) > switchedAt)
                .forEach(it -> waiting.computeIfAbsent(it.get(partition), first -> new ArrayList<>())
                        .add(it));
        Appender appender = null;
        long copied = 0;
        boolean isShifted = false;
        for (var record = ours.next(); record != null; record = ours.next()) {
            long there = theirs.find(record);
            if (there < 0) {
                there = sourceEnd + copied++;
                if (!isDryRun) {
                    appender =
                            appender == null ? new Appender(source, Topics.known(source, partition.topic())) : appender;
                    appender.add(
                            new SimpleRecord(
                                    record.timestamp(),
                                    record.key(),
                                    record.value(),
                                    record.headers().toArray()),
                            partition.partition());
                }
            }
            isShifted |= there != record.offset();
            move(waiting.headMap(record.offset(), true), partition, Math.min(there, theirs.firstSkipped));
        }
        if (appender != null) {
            appender.send();
        }
        theirs.skipAll();
        move(waiting, partition, Math.min(sourceEnd + copied, theirs.firstSkipped));
        isShifted |= sourceEnd + copied != end;
        table.row(
                partition.topic(),
                partition.partition(),
                switchedAt,
                copied,
                theirs.skipped,
                isShifted ? "shifted" : "equal");
        return copied;
    }

    private static void move(Map<Long, List<Map<TopicPartition, Long>>> groups, TopicPartition partition, long offset) {
        groups.values().forEach(some -> some.forEach(it -> it.put(partition, offset)));
        groups.clear();
    }

    /** Where the source's epochs end in the log here; 0 for a partition that was created after the switch. */
    private long switchOffset(TopicPartition partition) {
        MetadataResponsePartition ours = described(here, partition);
        if (ours.leaderEpoch() < MirrorProtocol.EPOCHS_TO_SPARE) {
            return 0;
        }
        OffsetForLeaderEpochRequestData request = new OffsetForLeaderEpochRequestData().setReplicaId(-1);
        request.topics()
                .add(new OffsetForLeaderTopic()
                        .setTopic(partition.topic())
                        .setPartitions(List.of(new OffsetForLeaderPartition()
                                .setPartition(partition.partition())
                                .setLeaderEpoch(
                                        Math.max(0, described(source, partition).leaderEpoch())))));
        var found = here.node(ours.leaderId(), request, new OffsetForLeaderEpochResponseData())
                .topics()
                .iterator()
                .next()
                .partitions()
                .getFirst();
        CommandException.check(partition.toString(), found.errorCode(), null);
        return Math.max(0, found.endOffset());
    }

    private static MetadataResponsePartition described(Cluster cluster, TopicPartition partition) {
        MetadataResponseTopic topic = Topics.known(cluster, partition.topic());
        MetadataResponsePartition found = topic.partitions().stream()
                .filter(it -> it.partitionIndex() == partition.partition())
                .findFirst()
                .orElseThrow(() -> new CommandException(partition + " was deleted meanwhile"));
        CommandException.check(partition.toString(), found.errorCode(), null);
        return found;
    }

    /** The records of one side after the switch. */
    private static final class Records {
        private final TopicReader reader;
        private final Queue<ConsumerRecord<byte[], byte[]>> fetched = new ArrayDeque<>();
        private boolean isAtEnd;

        /** Records that the other side does not have, as those of a forgotten producer. No group has read them, so none may pass the first. */
        long skipped;

        long firstSkipped = Long.MAX_VALUE;

        Records(TopicReader reader) {
            this.reader = reader;
        }

        @Nullable
        ConsumerRecord<byte[], byte[]> next() {
            while (fetched.isEmpty() && !isAtEnd) {
                List<ConsumerRecord<byte[], byte[]>> more = reader.read();
                isAtEnd = more == null;
                fetched.addAll(Objects.requireNonNullElse(more, List.of()));
            }
            return fetched.poll();
        }

        /** Reads up to the next equal record, and returns its offset; -1 if there is none. */
        long find(ConsumerRecord<byte[], byte[]> wanted) {
            for (var record = next(); record != null; record = next()) {
                if (Arrays.equals(record.key(), wanted.key())
                        && Arrays.equals(record.value(), wanted.value())
                        && record.headers().equals(wanted.headers())
                        && (record.timestamp() == wanted.timestamp()
                                || record.timestampType() == TimestampType.LOG_APPEND_TIME)) {
                    return record.offset();
                }
                skip(record);
            }
            return -1;
        }

        void skipAll() {
            for (var record = next(); record != null; record = next()) {
                skip(record);
            }
        }

        private void skip(ConsumerRecord<byte[], byte[]> record) {
            skipped++;
            firstSkipped = Math.min(firstSkipped, record.offset());
        }
    }
}
