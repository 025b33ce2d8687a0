// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.disk.StorageException.Kind;
import io.tailrace.log.epoch.EpochStart;
import io.tailrace.log.journal.JournalEntry;
import io.tailrace.log.producer.ProducerStates;
import io.tailrace.log.recovery.DurableFile;
import io.tailrace.log.recovery.LogCheckpoint;
import io.tailrace.log.recovery.PartitionMetadata;
import io.tailrace.log.recovery.ShardCheckpoint;
import io.tailrace.log.recovery.TruncationNote;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/**
 * Opens a shard's partitions at startup. After a clean shutdown it trusts the checkpoint and reads no partition. After
 * a crash it reads only topic ids and truncation notes, and defers the rest to {@link CrashRecovery}.
 */
final class ShardOpening {

    private final ShardState state;
    private final LogConfig defaults;
    private final Predicate<TopicPartition> owns;
    private final Disk disk;
    private final long firstSequence;

    ShardOpening(ShardState state, LogConfig defaults, Predicate<TopicPartition> owns) {
        this.state = state;
        this.defaults = defaults;
        this.owns = owns;
        this.disk = state.resources().disk();
        this.firstSequence = state.checkpointSequence();
    }

    void open(
            LogDirectories.Listing listing,
            LogDirectory logDir,
            Map<TopicPartition, PartitionLog> logs,
            List<LogFailure> failures) {
        for (LogDirectories.Found found : listing.partitions()) {
            if (!owns.test(found.partition())) {
                continue;
            }
            PartitionLog log = open(found, logDir, listing);
            if (log.topicId().equals(Uuid.ZERO_UUID) && log.isOnline() && setAside(log)) {
                continue;
            }
            PartitionLog other = logs.putIfAbsent(found.partition(), log);
            if (other != null) {
                failures.add(new LogFailure(
                        found.partition(),
                        new StorageException(
                                Kind.CORRUPT,
                                found.partition() + " is in " + other.logDirectory() + " and in " + logDir.path()
                                        + "; ignoring the latter")));
                continue;
            }
            logDir.addPartitions(1);
            StorageException fault = log.fault();
            if (fault != null) {
                failures.add(new LogFailure(found.partition(), fault));
            }
        }
    }

    private PartitionLog open(LogDirectories.Found found, LogDirectory logDir, LogDirectories.Listing listing) {
        ShardCheckpoint.Entry entry = found.entry();
        if (entry != null && found.isClean()) {
            // the log was closed cleanly, so ignore all journal entries of earlier starts
            var known = entry.log().withJournalFloor(firstSequence - 1);
            PartitionLog log = new PartitionLog(state, logDir, found.partition(), entry.topicId(), defaults, known);
            log.state().syncs().checkpointedAt(entry.log().recoveryPoint());
            return log;
        }
        // write a full checkpoint soon, to record the topic ids of logs that were created just before the crash
        state.requestCheckpoint();
        Path directory = logDir.path().resolve(found.partition().toString());
        long recoveryPoint = entry == null ? 0 : entry.log().recoveryPoint();
        long logStart = entry == null ? 0 : entry.log().logStartOffset();
        Path noteFile = directory.resolve(TruncationNote.FILE);
        Optional<TruncationNote> note =
                disk.exists(noteFile) // few logs have a note, and this check is cheaper than a failed open
                        ? DurableFile.read(disk, noteFile).flatMap(TruncationNote::decode)
                        : Optional.empty();
        boolean wasRestarted = false;
        if (note.isPresent() && note.get().checkpointSequence() >= found.sequence()) {
            recoveryPoint = Math.min(recoveryPoint, note.get().recoveryPoint());
            logStart = note.get().logStartOffset();
            wasRestarted = note.get().recoveryPoint() <= logStart;
        }
        Optional<Uuid> written = DurableFile.read(disk, directory.resolve(PartitionMetadata.FILE))
                .filter(content -> found.entry() == null
                        || !PartitionMetadata.hasChangedBits(
                                content, found.entry().topicId()))
                .flatMap(PartitionMetadata::decode);
        Uuid topicId = written.orElse(entry == null ? Uuid.ZERO_UUID : entry.topicId());
        if (entry != null && !topicId.equals(entry.topicId())) {
            entry = null; // the checkpoint entry belongs to an earlier, deleted log with the same name
            recoveryPoint = 0;
            logStart = 0;
        }
        // If the log was emptied and restarted at another offset, the checkpoint's epochs and producers no longer
        // apply.
        List<EpochStart> epochs =
                entry == null || wasRestarted ? List.of() : entry.log().epochs();
        long forgottenUpTo = entry == null || wasRestarted
                ? ProducerStates.ANY_FORGOTTEN
                : entry.log().forgottenUpTo();
        // If the log was truncated after the checkpoint, its recovery point is now lower. Lower the end of the
        // compacted part with it, because compaction never passes the recovery point.
        long cleaned = entry == null ? 0 : Math.min(entry.log().cleanedEndOffset(), recoveryPoint);
        long floor = Math.max(
                entry == null ? journalFloorOfUnlistedLog(listing) : entry.log().journalFloor(),
                note.map(TruncationNote::journalFloor).orElse(0L));
        // After a truncation, other records may have the offsets that were committed at the time of the checkpoint.
        long committed = entry == null ? 0 : entry.log().committedOffset();
        committed = note.isPresent() ? Math.min(committed, recoveryPoint) : committed;
        long end = Math.max(recoveryPoint, logStart);
        var known =
                new LogCheckpoint(logStart, recoveryPoint, end, 0, floor, cleaned, forgottenUpTo, epochs, committed);
        PartitionLog log = new PartitionLog(state, logDir, found.partition(), topicId, defaults, known);
        if (entry != null) {
            log.state().syncs().checkpointedAt(entry.log().recoveryPoint());
        }
        if (note.isPresent()) {
            log.state().syncs().truncationNoted();
        }
        if (wasRestarted) {
            forgetDerived(log);
        }
        recover(log, logDir, listing.journals(), written.isEmpty());
        return log;
    }

    /**
     * Deletes the producer snapshots and the epoch file of a log that was emptied before the crash, because they may
     * describe its previous content.
     */
    private static void forgetDerived(PartitionLog log) {
        try {
            log.state().files().removeDerived();
        } catch (StorageException e) {
            // keep the log offline until the next start, which is the only place that retries this cleanup
            log.state().fence(LogDirectory.offline(e));
        }
    }

    /**
     * For a log that no checkpoint lists, returns the sequence number up to which its journal entries are ignored.
     *
     * <p>Normally all old entries are ignored. They were never acknowledged, because a log's first sync also writes a
     * checkpoint, and they may belong to a deleted log of the same topic. But if a checkpoint is unreadable, it may
     * have listed the log, so none are ignored.
     */
    private long journalFloorOfUnlistedLog(LogDirectories.Listing listing) {
        return listing.isWhole() ? firstSequence - 1 : 0;
    }

    /**
     * Moves a log out of the way that has no topic id, neither in its directory nor in a checkpoint. A crash has
     * interrupted its creation, so none of its records was acknowledged. An empty log is deleted; any other is kept for
     * inspection.
     */
    private boolean setAside(PartitionLog log) {
        Path directory = log.state().files().directory();
        boolean isEmpty = log.logEndOffset() == log.logStartOffset();
        String suffix = isEmpty ? LogDirectories.DELETE_SUFFIX : LogDirectories.STRAY_SUFFIX;
        try {
            log.delete(directory.resolveSibling(
                    directory.getFileName() + "." + Long.toHexString(state.checkpointSequence()) + "-torn" + suffix));
            return true;
        } catch (StorageException e) {
            log.state().fence(e);
            return false;
        }
    }

    private void recover(PartitionLog log, LogDirectory logDir, OldJournals journals, boolean hasNoMetadata) {
        List<JournalEntry> entries =
                journals.take(log.topicId(), log.topicPartition().partition());
        log.recoverLater(entries);
        if (entries.isEmpty()) {
            journals.done();
        } else {
            logDir.journal().inherit(log, () -> logDir.attempt(journals::done));
            state.unrecovered().add(log);
        }
        try {
            if (log.topicId().equals(Uuid.ZERO_UUID)) {
                log.state().loaded();
            } else if (hasNoMetadata) {
                log.state().files().create(log.topicId());
            }
        } catch (StorageException e) {
            log.state().fence(e);
            if (log.topicId().equals(Uuid.ZERO_UUID)) {
                // Do not retry the recovery in this process. A log without a topic id must be moved away, which happens
                // only at startup.
                log.state().forgetRecovery();
            }
        }
    }
}
