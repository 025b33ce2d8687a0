// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.append.AppendPreparation;
import io.tailrace.log.append.DecompressionLimits;
import io.tailrace.log.recovery.LogLoader;
import io.tailrace.log.segment.OpenFiles;
import io.tailrace.log.segment.Workbench;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;

/** State shared by the logs of a shard: buffers, open files, and the sets of logs with pending work. */
final class ShardState {

    private final ShardLogConfig config;
    private final Workbench bench;
    private final AppendPreparation preparation = new AppendPreparation(DecompressionLimits.DEFAULT);
    private final Set<PartitionLog> staged = new LinkedHashSet<>();
    private final Set<PartitionLog> unsynced = new LinkedHashSet<>();
    private final Set<PartitionLog> journaled = new LinkedHashSet<>();
    private final ArrayDeque<PartitionLog> unrecovered = new ArrayDeque<>();
    private final Set<PartitionLog> awaitingSpace = new LinkedHashSet<>();
    private final Removals removals = new Removals();
    private final FileRooms rooms = new FileRooms();
    private final WriteBack writeBack = new WriteBack();
    private final LogsInMemory<LogState> inMemory;
    private final ProducerMemory producers;
    private final Set<TopicPartition> changed = new LinkedHashSet<>();
    private boolean isCheckpointDue;
    private boolean isCheckpointNeeded;
    private final long firstSequence;
    private final Map<TopicPartition, Long> movedStarts = new HashMap<>(0);
    private long checkpointSequence;
    private int names;
    private long nowMs;

    ShardState(LogDirectories directories, ShardLogConfig config, long nowMs) {
        this.config = config;
        this.producers = new ProducerMemory(config.producers());
        this.bench = new Workbench(new OpenFiles(directories.disk(), config.maxOpenFiles()), config.room());
        this.inMemory = new LogsInMemory<>(config.maxLogsInMemory(), LogState::usedAtMs);
        this.firstSequence = directories.firstSequence();
        this.checkpointSequence = firstSequence;
        this.nowMs = nowMs;
    }

    ShardLogConfig config() {
        return config;
    }

    Workbench bench() {
        return bench;
    }

    AppendPreparation preparation() {
        return preparation;
    }

    /** Logs with batches to be written at the end of the turn. */
    Set<PartitionLog> staged() {
        return staged;
    }

    /** Logs with unsynced changes, whether or not a sync is due. */
    Set<PartitionLog> unsynced() {
        return unsynced;
    }

    /** Logs with entries in the journal that no ticket covers yet. */
    Set<PartitionLog> journaled() {
        return journaled;
    }

    /** Logs that have entries in an old journal and await crash recovery. */
    ArrayDeque<PartitionLog> unrecovered() {
        return unrecovered;
    }

    /** Logs whose crash recovery has failed on a full disk. */
    Set<PartitionLog> awaitingSpace() {
        return awaitingSpace;
    }

    /** Logs that are loaded. */
    LogsInMemory<LogState> inMemory() {
        return inMemory;
    }

    /** Obsolete files, to be removed a few at a time. */
    Removals removals() {
        return removals;
    }

    /** Logs that were written to and have preallocated space in their files. */
    FileRooms rooms() {
        return rooms;
    }

    WriteBack writeBack() {
        return writeBack;
    }

    /** Requests a full checkpoint with the next ticket. */
    void requestCheckpoint() {
        isCheckpointDue = true;
    }

    /** Requests a checkpoint of this partition with the next ticket, for state that is stored nowhere else. */
    void requestCheckpoint(TopicPartition partition) {
        changed.add(partition);
    }

    /**
     * Like {@link #requestCheckpoint(TopicPartition)}, but a full disk must not skip the write: it holds the topic id
     * of a new log.
     */
    void needCheckpoint(TopicPartition partition) {
        changed.add(partition);
        isCheckpointNeeded = true;
    }

    /** Returns the raised log start offsets that no durable checkpoint has yet. */
    Map<TopicPartition, Long> movedStarts() {
        return movedStarts;
    }

    /** Returns the partitions that requested a checkpoint since the last one. */
    Set<TopicPartition> changed() {
        return changed;
    }

    boolean isCheckpointNeeded() {
        return isCheckpointNeeded;
    }

    /** Returns true if a full checkpoint was requested. */
    boolean isCheckpointDue() {
        return isCheckpointDue;
    }

    void checkpointTaken() {
        changed.clear();
        isCheckpointDue = false;
        isCheckpointNeeded = false;
    }

    /** Returns the sequence of the latest checkpoint, which may not be durable yet. */
    long checkpointSequence() {
        return checkpointSequence;
    }

    ProducerMemory producers() {
        return producers;
    }

    long nextCheckpointSequence() {
        return ++checkpointSequence;
    }

    /** Returns a token for directory names that is unique across shards and restarts. */
    String uniqueName() {
        return Long.toHexString(firstSequence) + "x" + config.shard() + "x" + names++;
    }

    /** Returns the time that the host last passed in. */
    long nowMs() {
        return nowMs;
    }

    void updateTime(long nowMs) {
        this.nowMs = nowMs;
    }

    /** @param retired receives the files to delete later */
    LogLoader loader(Consumer<Path> retired) {
        return new LogLoader(bench, config.producers(), retired, nowMs);
    }
}
