// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.log.LogReads;
import io.tailrace.protocol.time.SteadyClock;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one {@link Table} up to date, and admits its readers. Belongs to the thread of {@link Tables}.
 *
 * <p>A new reader waits for a <i>sync</i>: the table looks up the ends of its partitions, and reads up to them. So the reader
 * gets every record that was written before it came. Readers that come during a sync share the next one.
 */
final class TableHost {
    private final Tables node;
    private final Table.Source source;
    private final Table table;
    private final Map<Integer, PartitionFollower> followers = new TreeMap<>();
    private final Set<TableReader> arrived = new LinkedHashSet<>();
    private final Set<TableReader> syncing = new LinkedHashSet<>();
    private TopicImage topic;
    private long deleteRetentionMs;
    private long syncs;
    private long usedMs = SteadyClock.nowMs();
    private boolean isLoaded;
    private boolean isClosed;

    TableHost(Tables node, Table.Source source, TopicImage topic, TableMemory memory) {
        this.node = node;
        this.source = source;
        this.topic = topic;
        this.table = new Table(source, memory);
    }

    Table.Source source() {
        return source;
    }

    Table table() {
        return table;
    }

    String topicName() {
        return topic.name();
    }

    long deleteRetentionMs() {
        return deleteRetentionMs;
    }

    long heapBytes() {
        return table.rows().heapBytes();
    }

    boolean isLoaded() {
        return isLoaded;
    }

    boolean isClosed() {
        return isClosed || node.isClosed();
    }

    boolean isIdle() {
        return arrived.isEmpty() && syncing.isEmpty() && table.selections().isEmpty();
    }

    /** Returns the time at which a reader last left. */
    long usedMs() {
        return usedMs;
    }

    /** Applies the topic's current settings, and follows its new partitions. */
    void update(TopicImage current, long retentionMs) {
        topic = current;
        deleteRetentionMs = retentionMs;
        for (int partition : source.partitions().among(topic.partitions().size())) {
            if (!isClosed && !followers.containsKey(partition)) {
                PartitionFollower follower = new PartitionFollower(
                        node, this, PartitionKey.of(topic, partition), table.addPartition(partition));
                followers.put(partition, follower);
                node.execute(follower::read);
            }
        }
    }

    void add(TableReader reader) {
        arrived.add(reader);
        onProgress();
    }

    void remove(TableReader reader, @Nullable Selection selection) {
        usedMs = SteadyClock.nowMs();
        arrived.remove(reader);
        syncing.remove(reader);
        if (selection != null && selection.readers.remove(reader) && selection.readers.isEmpty()) {
            table.remove(selection);
        }
    }

    void tick(long nowMs) {
        followers.values().forEach(follower -> follower.tick(nowMs));
        table.setPartial(followers.values().stream().anyMatch(PartitionFollower::isPartial));
        trimChanges();
        onProgress();
    }

    /** Frees the changes that all readers have. */
    void trimChanges() {
        for (Selection selection : table.selections()) {
            if (selection.changes.heapBytes() > 0) {
                selection.changes.forgetUpTo(selection.readers.stream()
                        .mapToLong(TableReader::lastUnneeded)
                        .min()
                        .orElse(Long.MAX_VALUE));
            }
        }
    }

    /** Serves the readers after the rows or the state of a partition may have changed. */
    void onProgress() {
        node.enforceLimits();
        if (isClosed) {
            return;
        }
        table.takeChanged().forEach(selection -> selection.readers.forEach(TableReader::wake));
        if (!syncing.isEmpty() && followers.values().stream().allMatch(PartitionFollower::isSynced)) {
            isLoaded = true;
            syncing.forEach(reader -> reader.admit(table));
            syncing.clear();
        }
        if (syncing.isEmpty() && !arrived.isEmpty()) {
            beginSync();
        }
    }

    private void beginSync() {
        long sync = ++syncs;
        syncing.addAll(arrived);
        arrived.clear();
        followers.values().forEach(PartitionFollower::beginSync);
        // A partition that is missing here learns its end from its next read.
        LogReads.ranges(node.logs(), topic, List.copyOf(followers.keySet()))
                .onSuccess(ranges -> node.execute(() -> {
                    if (sync == syncs && !isClosed) {
                        ranges.forEach(range -> Objects.requireNonNull(followers.get(range.partition()))
                                .syncTo(range));
                        onProgress();
                    }
                }));
    }

    /** Frees the table, and returns its readers. */
    List<TableReader> close() {
        isClosed = true;
        List<TableReader> readers = new ArrayList<>(syncing);
        readers.addAll(arrived);
        syncing.clear();
        arrived.clear();
        table.selections().forEach(selection -> readers.addAll(selection.readers));
        table.clear();
        return readers;
    }
}
