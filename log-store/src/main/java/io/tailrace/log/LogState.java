// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.disk.StorageException;
import io.tailrace.log.disk.StorageException.Kind;
import io.tailrace.log.epoch.LeaderEpochs;
import io.tailrace.log.producer.Eviction;
import io.tailrace.log.producer.ProducerStates;
import io.tailrace.log.recovery.LoadedLog;
import io.tailrace.log.recovery.LogCheckpoint;
import io.tailrace.log.recovery.RestingLog;
import java.nio.file.Path;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The current state of a log: its offsets, its parts in memory, and whether it is online. The parts of a {@link PartitionLog}
 * share it: {@link Staging} appends, {@link LogCut} truncates, {@link LogCleaning} compacts, {@link LogTickets} syncs.
 */
final class LogState {

    private static final long UNKNOWN = -1;

    /** A log with more segments is never unloaded, because reloading it would stall its shard. */
    private static final int MAX_SEGMENTS_TO_UNLOAD = 100;

    private final PartitionLog log;
    private final ShardState shard;
    private final LogDirectory logDir;
    private final TopicPartition partition;
    private final Uuid topicId;
    private final LogFiles files;
    private final SyncState syncs = new SyncState();
    private final LogTickets tickets;
    private final LogCleaning cleaning;
    private LogConfig config;

    private long logStartOffset;
    private long logEndOffset;
    private long nextOffset;
    private long sizeBytes;
    private long forgottenUpTo;
    private long idleRetentionMs = UNKNOWN;

    /** The greatest timestamp of the first segment when the log was unloaded. */
    private long firstSegmentMs = IdleRetention.UNKNOWN;

    /** How many producers {@link ProducerMemory} counts for this log. */
    private int producerCount;

    private @Nullable LoadedLog loaded;
    private @Nullable LeaderEpochs epochsAtReload;
    private @Nullable ProducerStates producersAtReload;
    private @Nullable RestingLog resting;
    private boolean isListed;
    private long usedAtMs;
    private @Nullable CrashRecovery recovery;
    private @Nullable StorageException fault;

    /**
     * @param log the owner of this state
     * @param known the checkpoint entry of an existing log, or {@link LogCheckpoint#empty} for a new one
     */
    LogState(
            PartitionLog log,
            ShardState shard,
            LogDirectory logDir,
            TopicPartition partition,
            Uuid topicId,
            LogConfig config,
            LogCheckpoint known) {
        this.log = log;
        this.shard = shard;
        this.logDir = logDir;
        this.partition = partition;
        this.topicId = topicId;
        this.files = new LogFiles(shard.bench().disk(), logDir.path(), partition);
        this.config = config;
        this.logStartOffset = known.logStartOffset();
        this.logEndOffset = known.endOffset();
        this.nextOffset = known.endOffset();
        this.sizeBytes = known.sizeBytes();
        this.forgottenUpTo = known.forgottenUpTo();
        this.syncs.syncedTo(known.recoveryPoint());
        this.tickets = new LogTickets(this, known);
        this.cleaning = new LogCleaning(this, known.cleanedEndOffset());
    }

    PartitionLog log() {
        return log;
    }

    ShardState shard() {
        return shard;
    }

    LogDirectory logDir() {
        return logDir;
    }

    TopicPartition partition() {
        return partition;
    }

    Uuid topicId() {
        return topicId;
    }

    LogFiles files() {
        return files;
    }

    SyncState syncs() {
        return syncs;
    }

    LogTickets tickets() {
        return tickets;
    }

    LogCleaning cleaning() {
        return cleaning;
    }

    LogConfig config() {
        return config;
    }

    void config(LogConfig changed) {
        if (!changed.retention().equals(config.retention())) {
            idleRetentionMs = UNKNOWN;
        }
        config = changed;
    }

    long logStartOffset() {
        settle();
        return logStartOffset;
    }

    /** Returns the cached result of {@link IdleRetention#dueMs}. */
    long idleRetentionMs() {
        if (idleRetentionMs == UNKNOWN) {
            idleRetentionMs = IdleRetention.dueMs(
                    shard.bench().disk(), files.directory(), config.retention(), logStartOffset, firstSegmentMs);
        }
        return idleRetentionMs;
    }

    void startAt(long offset) {
        logStartOffset = offset;
    }

    /** Returns the exclusive end offset of the written batches. */
    long logEndOffset() {
        settle();
        return logEndOffset;
    }

    /** Returns the exclusive end offset of the written and staged batches. */
    long nextOffset() {
        settle();
        return nextOffset;
    }

    /** Records that batches are staged up to {@code offset} (exclusive). */
    void stagedTo(long offset) {
        nextOffset = offset;
    }

    /** Sets the log end offset, with no batches staged. */
    void endAt(long offset) {
        logEndOffset = offset;
        nextOffset = offset;
    }

    long sizeBytes() {
        settle();
        return sizeBytes;
    }

    void sizeBytes(long bytes) {
        sizeBytes = bytes;
    }

    LogCheckpoint position() {
        return new LogCheckpoint(
                logStartOffset,
                Math.min(syncs.syncedEndOffset(), logEndOffset),
                recovery == null ? logEndOffset : LogCheckpoint.UNKNOWN,
                sizeBytes,
                tickets.journalFloor(),
                cleaning.cleanedEndOffset(),
                forgottenUpTo(),
                tickets.pendingEpochs());
    }

    private long forgottenUpTo() {
        LoadedLog known = loaded;
        return known == null ? forgottenUpTo : known.producers().forgottenUpTo();
    }

    /** Defers crash recovery until the log is first used. */
    void recoverLater(CrashRecovery left) {
        recovery = left;
    }

    /** Returns true if the log still needs crash recovery. */
    boolean isUnrecovered() {
        return recovery != null;
    }

    /** Recovers the log after a crash. If that fails the log goes offline, and its next use reports that. */
    void settle() {
        if (recovery != null && fault() == null) {
            try {
                loaded();
            } catch (StorageException e) {
                fence(e); // offline even on a full disk, because acknowledged records may be missing
            }
        }
    }

    /** Returns the loaded log, or null if it is not in memory. */
    @Nullable
    LoadedLog inMemory() {
        return loaded;
    }

    /** Returns the summary that stays in memory after an idle log was unloaded, or null. */
    @Nullable
    RestingLog resting() {
        return resting;
    }

    /** Initializes a new log, which has no files to load. */
    void beginEmpty() {
        resting = RestingLog.empty();
    }

    /** Records a read or write of the log. Housekeeping does not count. */
    void used() {
        usedAtMs = shard.nowMs();
    }

    long usedAtMs() {
        return usedAtMs;
    }

    /** Returns the loaded log, loading it if necessary. Throws if the log is offline. */
    LoadedLog loaded() {
        StorageException cause = fault();
        if (cause != null) {
            throw cause;
        }
        LoadedLog known = loaded;
        return known != null ? known : guarded(this::load);
    }

    private LoadedLog load() {
        RestingLog known = resting;
        LoadedLog found = known == null ? open() : resume(known);
        if (!isListed) {
            isListed = true;
            used();
            shard.inMemory().add(this, shard.nowMs());
        }
        log.onLoaded(found);
        countProducers();
        return found;
    }

    private LoadedLog resume(RestingLog known) {
        LoadedLog found = shard.loader(this::retire)
                .resume(
                        files.directory(),
                        config.segments(),
                        logEndOffset,
                        logStartOffset,
                        known,
                        forgottenUpTo,
                        tickets.unsynced());
        loaded = found;
        resting = null;
        return found;
    }

    private LoadedLog open() {
        LoadedLog found = shard.loader(this::retire)
                .load(
                        files.directory(),
                        config.segments(),
                        Math.min(syncs.syncedEndOffset(), logEndOffset),
                        logStartOffset,
                        tickets.pendingEpochs(),
                        forgottenUpTo,
                        tickets.unsynced());
        found = new LoadedLog(
                found.segments(),
                epochsAtReload == null ? found.epochs() : epochsAtReload,
                producersAtReload == null ? found.producers() : producersAtReload,
                found.logStartOffset(),
                found.wasCut());
        epochsAtReload = null;
        producersAtReload = null;
        logStartOffset = found.logStartOffset();
        endAt(found.segments().endOffset());
        sizeBytes = found.segments().sizeBytes();
        loaded = found;
        CrashRecovery left = recovery;
        recovery = null;
        if (left != null) {
            recover(left, found);
        } else if (logEndOffset > syncs.syncedEndOffset() || found.wasCut()) {
            // Recovered batches and a truncated tail must be synced even if nothing more is appended.
            found.segments().addUnsyncedFrom(syncs.syncedEndOffset());
            syncs.filesChanged();
            shard.unsynced().add(log);
        } else if (found.segments().active().sizeBytes() == 0) {
            found.segments().addUnsyncedFrom(syncs.syncedEndOffset()); // the last segment roll may not be synced
        }
        return found;
    }

    private void recover(CrashRecovery left, LoadedLog found) {
        try {
            left.run(found);
        } catch (StorageException e) {
            recovery = left;
            fence(e); // offline even on a full disk, because acknowledged records may be missing
            throw e;
        }
    }

    /** Schedules a file or directory for deletion after a delay, because readers may still use it. */
    void retire(Path path) {
        shard.removals().add(path, shard.nowMs() + config.segments().fileDeleteDelayMs());
    }

    /**
     * Unloads an idle log, keeping only the state that its files may lack.
     *
     * @return false if the log is busy
     */
    boolean rest() {
        LoadedLog known = loaded;
        if (known != null && !canUnload(known)) {
            return false;
        }
        isListed = false;
        if (known != null) {
            RestingLog left = RestingLog.of(known.epochs(), known.producers());
            firstSegmentMs = known.segments().first().maxTimestampMs();
            unload();
            resting = left;
            countProducers();
            files.rest();
            idleRetentionMs = UNKNOWN; // the log may have been written since the last estimate
        }
        return true;
    }

    /** Releases the preallocated space of the active segment. */
    void releasePreallocation() {
        LoadedLog known = loaded;
        if (known != null && fault() == null) {
            tryHousekeeping(() -> known.segments().releasePreallocation());
        }
    }

    private boolean canUnload(LoadedLog known) {
        boolean isBusy = fault() != null
                || shard.staged().contains(log)
                || shard.journaled().contains(log)
                || !tickets.isQuiet()
                || cleaning.isBusy()
                || known.segments().all().size() > MAX_SEGMENTS_TO_UNLOAD
                || !known.producers().isSettled();
        if (isBusy) {
            return false;
        }
        return tryHousekeeping(() -> {
            known.segments().flushEntries();
            known.segments().releasePreallocation();
        });
    }

    /** Runs work that may be skipped while the disk is full. Returns true if it succeeded. */
    private boolean tryHousekeeping(Runnable work) {
        try {
            work.run();
            return true;
        } catch (StorageException e) {
            if (e.kind() != Kind.NO_SPACE) {
                fail(e);
            }
            return false;
        }
    }

    /** Closes the segments and drops all loaded state. The next use reloads the log. */
    void unload() {
        resting = null;
        LoadedLog known = loaded;
        if (known != null) {
            cleaning.revokeClaim();
            forgottenUpTo = known.producers().forgottenUpTo();
            known.segments().close();
            loaded = null;
        }
        countProducers();
    }

    /** Reports a changed number of producers to the shard, which may then evict producers from any log. */
    void countProducers() {
        int before = producerCount;
        if (loaded != null) {
            producerCount = loaded.producers().size();
        } else {
            producerCount = resting == null ? 0 : resting.heardMs().length;
        }
        if (producerCount != before) {
            shard.producers().update(this, before, producerCount);
        }
    }

    /** See {@link ProducerStates#evictableWritesMs}. An unloaded log has no open transaction. */
    LongStream evictableWritesMs() {
        if (loaded != null) {
            return loaded.producers().evictableWritesMs();
        }
        return resting == null ? LongStream.empty() : LongStream.of(resting.heardMs());
    }

    void evictProducers(Eviction eviction) {
        RestingLog known = resting;
        if (loaded != null) {
            loaded.producers().evict(eviction);
        } else if (known != null && evictableWritesMs().anyMatch(ms -> ms <= eviction.cutoffMs())) {
            ProducerStates producers =
                    known.restore(shard.config().producers(), logEndOffset, forgottenUpTo, shard.nowMs());
            producers.evict(eviction);
            forgottenUpTo = producers.forgottenUpTo();
            resting = RestingLog.of(known.epochs(), producers);
        }
        countProducers();
    }

    /** Cancels a pending crash recovery, because the log is being removed. */
    void forgetRecovery() {
        recovery = null;
    }

    /** Reloads the log but keeps the given leader epochs, which are not on disk yet. */
    void reload(LeaderEpochs epochs) {
        epochsAtReload = epochs;
        unload();
        loaded();
    }

    /** Loads a moved log from its new directory, reusing its epochs and producer state. */
    void takeOver(LoadedLog there) {
        epochsAtReload = there.epochs();
        producersAtReload = there.producers();
        loaded();
    }

    /** Takes this log offline. */
    void fence(StorageException cause) {
        if (fault == null) {
            fault = cause;
            if (awaitsSpace()) {
                shard.awaitingSpace().add(log);
            }
        }
    }

    /** Returns true if the log is offline only because its crash recovery found the disk full. */
    boolean awaitsSpace() {
        return fault != null && fault.kind() == Kind.NO_SPACE && recovery != null && logDir.fault() == null;
    }

    /** Undoes a failed crash recovery, so that the next use of the log repeats it. */
    void retryRecovery() {
        log.staging().clear();
        unload();
        syncs.filesChanged(); // the failed attempt may have truncated a segment
        fault = null;
    }

    /** Takes this log and its whole log directory offline, after a failed write. */
    void fail(StorageException cause) {
        fence(cause);
        logDir.fail(cause);
    }

    /** Returns the failure that took the log offline, or null. */
    @Nullable
    StorageException fault() {
        return fault != null ? fault : logDir.fault();
    }

    /** Runs work. If it fails the log goes offline, unless the disk was full. */
    <T> T guarded(Supplier<T> work) {
        try {
            return work.get();
        } catch (StorageException e) {
            if (e.kind() != Kind.NO_SPACE) {
                fence(e);
            }
            throw e;
        }
    }

    @Override
    public String toString() {
        return partition + "[" + logStartOffset + ", " + logEndOffset + ")";
    }
}
