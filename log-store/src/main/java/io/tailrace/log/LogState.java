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

    /** A log of more segments does not leave the memory: to load it again would hold its shard up. */
    private static final int MOST_SEGMENTS_TO_REST = 100;

    private final PartitionLog log;
    private final ShardState shard;
    private final LogDirectory home;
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
     * @param log the owner of this state, by which the shard knows the log
     * @param known what is known of a log that is there; {@link LogCheckpoint#empty} for a new one
     */
    LogState(
            PartitionLog log,
            ShardState shard,
            LogDirectory home,
            TopicPartition partition,
            Uuid topicId,
            LogConfig config,
            LogCheckpoint known) {
        this.log = log;
        this.shard = shard;
        this.home = home;
        this.partition = partition;
        this.topicId = topicId;
        this.files = new LogFiles(shard.bench().disk(), home.path(), partition);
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

    LogDirectory home() {
        return home;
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

    /** {@link IdleRetention#dueMs}. */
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

    /** The end (exclusive) of what is written. */
    long logEndOffset() {
        settle();
        return logEndOffset;
    }

    /** The end (exclusive) of what is written or staged. */
    long nextOffset() {
        settle();
        return nextOffset;
    }

    /** Batches up to that offset (exclusive) are staged. */
    void stagedTo(long offset) {
        nextOffset = offset;
    }

    /** The written part ends at {@code offset}, and nothing is staged. */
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

    /** The log is looked at when it is first used, and what a crash left to be done is done then. */
    void recoverLater(CrashRecovery left) {
        recovery = left;
    }

    /** Whether the log still needs recovery after a crash. */
    boolean isUnrecovered() {
        return recovery != null;
    }

    /** Recovers the log after a crash. If that fails the log goes offline, and its next use reports that. */
    void settle() {
        if (recovery != null && fault() == null) {
            try {
                loaded();
            } catch (StorageException e) {
                fence(e); // a full disk, too: what was promised is not all here
            }
        }
    }

    /** What the log has in memory, if it is in use. */
    @Nullable
    LoadedLog inMemory() {
        return loaded;
    }

    /** The summary that stays in memory after an idle log was unloaded. */
    @Nullable
    RestingLog resting() {
        return resting;
    }

    /** The log was just created: there is nothing to load. */
    void beginEmpty() {
        resting = RestingLog.empty();
    }

    /** Notes a read or write of the log. Housekeeping does not count. */
    void used() {
        usedAtMs = shard.nowMs();
    }

    long usedAtMs() {
        return usedAtMs;
    }

    /** Loads the log if need be; throws if it is offline. */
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
            // What a crash left, and that it was cut, counts once it is synced, also if nothing is appended to it.
            found.segments().addUnsyncedFrom(syncs.syncedEndOffset());
            syncs.filesChanged();
            shard.unsynced().add(log);
        } else if (found.segments().active().sizeBytes() == 0) {
            found.segments().addUnsyncedFrom(syncs.syncedEndOffset()); // that the one before was sealed
        }
        return found;
    }

    private void recover(CrashRecovery left, LoadedLog found) {
        try {
            left.run(found);
        } catch (StorageException e) {
            fence(e); // a full disk, too: what was promised is not all here
            throw e;
        }
    }

    /** Has a file or directory removed after a while; readers may be at it. */
    void retire(Path path) {
        shard.removals().add(path, shard.nowMs() + config.segments().fileDeleteDelayMs());
    }

    /**
     * Lets go of what can be had again from the log's files.
     *
     * @return false if the log cannot do without it now
     */
    boolean rest() {
        LoadedLog known = loaded;
        if (known != null && !mayRest(known)) {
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
            idleRetentionMs = UNKNOWN; // it was written to since its files were looked at
        }
        return true;
    }

    /** Has the newest file end with the log. */
    void giveRoomBack() {
        LoadedLog known = loaded;
        if (known != null && fault() == null) {
            tidies(() -> known.segments().giveRoomBack());
        }
    }

    private boolean mayRest(LoadedLog known) {
        boolean isAtWork = fault() != null
                || shard.staged().contains(log)
                || shard.journaled().contains(log)
                || !tickets.isQuiet()
                || cleaning.isBusy()
                || known.segments().all().size() > MOST_SEGMENTS_TO_REST
                || !known.producers().isSettled();
        if (isAtWork) {
            return false;
        }
        return tidies(() -> {
            known.segments().flushEntries();
            known.segments().giveRoomBack();
        });
    }

    /** Does what can wait while the disk is full; whether it is done. */
    private boolean tidies(Runnable work) {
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

    /** Goes back to a dozen fields; the next use loads. */
    void unload() {
        resting = null;
        LoadedLog known = loaded;
        if (known != null) {
            cleaning.voidClaim();
            forgottenUpTo = known.producers().forgottenUpTo();
            known.segments().close();
            loaded = null;
        }
        countProducers();
    }

    /** Reports a changed number of producers to the shard, which may evict some of any log. */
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

    /** The log is about to go, and whatever a crash left of it. */
    void forgetRecovery() {
        recovery = null;
    }

    /** As {@link #unload} and {@link #loaded}, but the leader epochs stay: they are right, and not on disk yet. */
    void reload(LeaderEpochs epochs) {
        epochsAtReload = epochs;
        unload();
        loaded();
    }

    /** Goes on with what the log had in memory in another directory; the files here are the same. */
    void takeOver(LoadedLog there) {
        epochsAtReload = there.epochs();
        producersAtReload = there.producers();
        loaded();
    }

    /** No more appends or reads of this log. */
    void fence(StorageException cause) {
        if (fault == null) {
            fault = cause;
        }
    }

    /** As {@link #fence}, after a failed write: which takes the whole log directory along. */
    void fail(StorageException cause) {
        fence(cause);
        home.fail(cause);
    }

    /** Why the log is offline; null while it is not. */
    @Nullable
    StorageException fault() {
        return fault != null ? fault : home.fault();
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
