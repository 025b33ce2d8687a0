// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.recovery.CheckpointTiers;
import io.tailrace.log.recovery.DurableFile;
import io.tailrace.log.recovery.ShardCheckpoint;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;

/**
 * Decides which checkpoint files a shard writes, and adds them to its next {@link SyncTicket}.
 *
 * <p>A full checkpoint of all logs is written periodically. In between, incremental checkpoints cover only the changed
 * partitions ({@link CheckpointTiers}), so creating a log does not get slower as the number of logs grows.
 */
final class CheckpointWriter {

    private final ShardState state;
    private final List<LogDirectory> logDirs;
    private final Map<TopicPartition, PartitionLog> logs;
    private final CheckpointTiers tiers = new CheckpointTiers();
    private final List<PartitionLog> logsWithTruncationNote = new ArrayList<>(0);
    // `deleted` holds the deleted partitions that a checkpoint on disk may still list. `deletedInTicket` is the subset
    // whose deletion the checkpoint in flight records.
    private final Set<TopicPartition> deleted = new LinkedHashSet<>();
    private final Set<TopicPartition> deletedInTicket = new LinkedHashSet<>();

    private final Map<TopicPartition, Long> startsInTicket = new HashMap<>(0);

    /** True if a full checkpoint is on disk or is being written. Incremental checkpoints need one as their base. */
    private boolean hasFullCheckpoint;

    /**
     * True if a new checkpoint would advance some log's recovery point, because the log has been synced since the last
     * one.
     */
    private boolean isOutdated = true;

    /** @param logs a live view of the shard's logs */
    CheckpointWriter(ShardState state, List<LogDirectory> logDirs, Map<TopicPartition, PartitionLog> logs) {
        this.state = state;
        this.logDirs = logDirs;
        this.logs = logs;
    }

    /** Records the deletion of a log, which a checkpoint on disk may still list. */
    void deleted(TopicPartition partition) {
        deleted.add(partition);
        deletedInTicket.remove(partition);
        state.requestCheckpoint(partition);
    }

    /** Returns true if a checkpoint on disk may still list a deleted log of this partition. */
    boolean mayListDeleted(TopicPartition partition) {
        return deleted.contains(partition);
    }

    /** Records that a log has been synced further, so that the next periodic checkpoint must be written. */
    void outdated() {
        isOutdated = true;
    }

    /** Requests a full checkpoint with the next sync, if any log has been synced further since the last one. */
    void requestIfOutdated() {
        if (isOutdated) {
            state.requestCheckpoint();
        }
    }

    boolean isDue() {
        return state.isCheckpointDue() || !state.changed().isEmpty();
    }

    void addTo(SyncTicket ticket) {
        Optional<CheckpointTiers.Part> part = state.isCheckpointDue() || !hasFullCheckpoint
                ? Optional.empty()
                : tiers.add(state.changed(), logs.size());
        boolean onlyIfRoom = !state.isCheckpointNeeded();
        state.checkpointTaken();
        deletedInTicket.addAll(deleted);
        startsInTicket.putAll(state.movedStarts());
        if (part.isEmpty()) {
            tiers.clear();
            hasFullCheckpoint = true;
            isOutdated = false;
        }
        for (LogDirectory logDir : logDirs) {
            if (logDir.fault() == null) {
                if (part.isPresent()) {
                    Path file = file(logDir, part.get().tier());
                    ticket.write(
                            logDir,
                            file,
                            changes(logDir, part.get().partitions()).encode(),
                            List.of(),
                            onlyIfRoom);
                } else {
                    ticket.write(
                            logDir,
                            file(logDir),
                            fullCheckpoint(logDir).encode(),
                            incrementalFiles(logDir),
                            onlyIfRoom);
                }
            }
        }
    }

    private ShardCheckpoint fullCheckpoint(LogDirectory logDir) {
        return checkpoint(
                logs.values().stream()
                        .filter(log -> log.logDir().equals(logDir))
                        .toList(),
                List.of());
    }

    /**
     * Builds an incremental checkpoint of these partitions for one log directory. A partition whose log is not in that
     * directory gets a tombstone entry.
     */
    private ShardCheckpoint changes(LogDirectory logDir, Collection<TopicPartition> partitions) {
        List<PartitionLog> here = new ArrayList<>();
        List<TopicPartition> gone = new ArrayList<>(0);
        for (TopicPartition partition : partitions) {
            PartitionLog log = logs.get(partition);
            if (log != null && log.logDir().equals(logDir)) {
                here.add(log);
            } else {
                gone.add(partition);
            }
        }
        return checkpoint(here, gone);
    }

    private ShardCheckpoint checkpoint(List<PartitionLog> here, List<TopicPartition> gone) {
        List<ShardCheckpoint.Entry> entries = new ArrayList<>(here.size() + gone.size());
        for (PartitionLog log : here) {
            log.state().syncs().checkpointing();
            if (log.state().syncs().takeTruncationNote()) {
                logsWithTruncationNote.add(log);
            }
            entries.add(new ShardCheckpoint.Entry(
                    log.topicPartition(), log.topicId(), log.state().position()));
        }
        gone.forEach(partition -> entries.add(ShardCheckpoint.Entry.gone(partition)));
        return new ShardCheckpoint(state.nextCheckpointSequence(), entries);
    }

    /**
     * Called after each successful foreground sync. If it wrote a checkpoint, this drops the state that was kept until
     * that checkpoint became durable.
     */
    void synced() {
        logsWithTruncationNote.forEach(log -> log.tickets().deleteTruncationNote());
        logsWithTruncationNote.clear();
        deleted.removeAll(deletedInTicket);
        deletedInTicket.clear();
        startsInTicket.forEach(state.movedStarts()::remove);
        startsInTicket.clear();
    }

    /**
     * Called when writing a checkpoint may have failed. The previous checkpoint is still valid. The next one will be a
     * full checkpoint, at its regular time.
     */
    void failed() {
        hasFullCheckpoint = false;
        isOutdated = true;
        logsWithTruncationNote.forEach(log -> log.state().syncs().truncationNoted());
        logsWithTruncationNote.clear();
        deletedInTicket.clear();
        // Treat the raised log start offsets as stored, so that DeleteRecords can complete on a full disk and free
        // space.
        state.movedStarts().clear();
        startsInTicket.clear();
    }

    /**
     * Writes a full checkpoint of the directory and the clean-shutdown marker for it. Blocks until both are durable.
     */
    void writeClean(LogDirectory logDir) {
        Disk disk = state.resources().disk();
        byte[] content = fullCheckpoint(logDir).encode();
        DurableFile.write(disk, file(logDir), content);
        incrementalFiles(logDir).forEach(disk::delete);
        Path marker =
                logDir.path().resolve(ShardCheckpoint.cleanFile(state.config().shard()));
        DurableFile.write(disk, marker, ShardCheckpoint.marker(content));
    }

    private Path file(LogDirectory logDir) {
        return logDir.path().resolve(ShardCheckpoint.file(state.config().shard()));
    }

    private Path file(LogDirectory logDir, int tier) {
        return logDir.path().resolve(ShardCheckpoint.file(state.config().shard(), tier));
    }

    private List<Path> incrementalFiles(LogDirectory logDir) {
        return IntStream.rangeClosed(1, CheckpointTiers.MAX_TIERS)
                .mapToObj(tier -> file(logDir, tier))
                .toList();
    }
}
