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

/** What the logs of a shard share with it: its tools, and the sets in which a log leaves word that it has work waiting. */
final class ShardState {

    private final ShardLogConfig config;
    private final Workbench bench;
    private final AppendPreparation preparation = new AppendPreparation(DecompressionLimits.DEFAULT);
    private final Set<PartitionLog> staged = new LinkedHashSet<>();
    private final Set<PartitionLog> unsynced = new LinkedHashSet<>();
    private final Set<PartitionLog> journaled = new LinkedHashSet<>();
    private final ArrayDeque<PartitionLog> unrecovered = new ArrayDeque<>();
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

    /** Logs with something to be synced, soon or in time. */
    Set<PartitionLog> unsynced() {
        return unsynced;
    }

    /** Logs with entries in the journal that no ticket covers yet. */
    Set<PartitionLog> journaled() {
        return journaled;
    }

    /** Logs that an old journal is kept for until what a crash left of them has been looked at. */
    ArrayDeque<PartitionLog> unrecovered() {
        return unrecovered;
    }

    /** Logs that were loaded. */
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

    /** The whole checkpoint is to be part of the next ticket. */
    void requestCheckpoint() {
        isCheckpointDue = true;
    }

    /** A checkpoint that speaks of the partition is to be part of the next ticket: it holds something that is nowhere else. */
    void requestCheckpoint(TopicPartition partition) {
        changed.add(partition);
    }

    /** As {@link #requestCheckpoint(TopicPartition)}, and without it what follows cannot be promised: it holds the id of a new log. */
    void needCheckpoint(TopicPartition partition) {
        changed.add(partition);
        isCheckpointNeeded = true;
    }

    /** The starts of logs that have moved up, until a checkpoint on disk has them. */
    Map<TopicPartition, Long> movedStarts() {
        return movedStarts;
    }

    /** What {@link #requestCheckpoint(TopicPartition)} was called for since the last checkpoint. */
    Set<TopicPartition> changed() {
        return changed;
    }

    boolean isCheckpointNeeded() {
        return isCheckpointNeeded;
    }

    /** Whether the whole checkpoint is due. */
    boolean isCheckpointDue() {
        return isCheckpointDue;
    }

    void checkpointTaken() {
        changed.clear();
        isCheckpointDue = false;
        isCheckpointNeeded = false;
    }

    /** The sequence of the last checkpoint that was made, on disk or not. */
    long checkpointSequence() {
        return checkpointSequence;
    }

    ProducerMemory producers() {
        return producers;
    }

    long nextCheckpointSequence() {
        return ++checkpointSequence;
    }

    /** What sets a directory's name apart from all that there were before. */
    String uniqueName() {
        return Long.toHexString(firstSequence) + "x" + config.shard() + "x" + names++;
    }

    /** The last time that the host passed in. */
    long nowMs() {
        return nowMs;
    }

    void tellTime(long nowMs) {
        this.nowMs = nowMs;
    }

    /** @param retired receives the files that only wait for their removal */
    LogLoader loader(Consumer<Path> retired) {
        return new LogLoader(bench, config.producers(), retired, nowMs);
    }
}
