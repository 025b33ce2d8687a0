// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.recovery;

import io.tailrace.log.LogConfig.SegmentConfig;
import io.tailrace.log.compaction.SegmentSwap;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.disk.StorageException.Kind;
import io.tailrace.log.epoch.EpochStart;
import io.tailrace.log.epoch.LeaderEpochs;
import io.tailrace.log.epoch.MalformedCheckpointException;
import io.tailrace.log.producer.ProducerLimits;
import io.tailrace.log.producer.ProducerStates;
import io.tailrace.log.segment.GapMarker;
import io.tailrace.log.segment.IndexChecksum;
import io.tailrace.log.segment.Segment;
import io.tailrace.log.segment.SegmentFiles;
import io.tailrace.log.segment.SegmentListing;
import io.tailrace.log.segment.Segments;
import io.tailrace.log.segment.ShardResources;
import io.tailrace.log.segment.Unsynced;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Opens a log from its directory, after a clean stop or a crash alike.
 *
 * <p>Data below the <em>recovery point</em> was synced and is trusted. Data above it may be torn, so it is checked
 * batch by batch and truncated at the first invalid one. After a clean stop the recovery point is the end, and only the
 * last few kilobytes are read. Indexes, epochs and producers are rebuilt from the segments if they are missing or
 * wrong.
 *
 * <p>An invalid batch <em>below</em> the recovery point may have been acknowledged, so nothing is truncated or deleted.
 * A {@link StorageException} of kind CORRUPT takes the log offline until an operator or a healthy replica repairs it.
 */
public final class LogLoader {

    /** The file that holds the history of leader epochs. */
    public static final String LEADER_EPOCHS = "leader-epoch-checkpoint";

    private final ShardResources resources;
    private final ProducerLimits producerLimits;
    private final Consumer<Path> retired;
    private final long nowMs;
    private final long timestampMs;

    /** @param retired receives the files to delete later */
    public LogLoader(
            ShardResources resources,
            ProducerLimits producerLimits,
            Consumer<Path> retired,
            long nowMs,
            long timestampMs) {
        this.resources = resources;
        this.producerLimits = producerLimits;
        this.retired = retired;
        this.nowMs = nowMs;
        this.timestampMs = timestampMs;
    }

    /**
     * Loads a log from its files, and repairs what a crash has left.
     *
     * @param pendingEpochs leader epochs that may not be in their file yet
     * @param onEpochsCorrected gets the leader epochs if they differ from the saved ones. They must be saved before the
     *     recovery point advances, because later loads no longer read the batches that they came from
     * @param recoveryPoint the exclusive end offset of the synced segments, or 0 if unknown
     * @param journalEnd the end offset of the log's last journal entry, or 0
     * @param logStartOffset the checkpointed log start offset, or 0
     * @param forgottenUpTo the checkpointed {@link ProducerStates#forgottenUpTo}, which snapshots do not store
     */
    public LoadedLog load(
            Path directory,
            SegmentConfig config,
            long recoveryPoint,
            long journalEnd,
            long logStartOffset,
            List<EpochStart> pendingEpochs,
            Consumer<LeaderEpochs> onEpochsCorrected,
            long forgottenUpTo,
            Unsynced unsynced) {
        SegmentListing listing = new SegmentListing(resources.disk(), directory);
        if (listing.names().stream().anyMatch(SegmentSwap::isUnfinished)) {
            SegmentSwap.recover(resources.disk(), directory);
            listing = new SegmentListing(resources.disk(), directory);
        }
        retireLeftovers(listing);
        TailRecovery.Recovered tail =
                new TailRecovery(resources, listing, config, retired).run(recoveryPoint, journalEnd, logStartOffset);
        Segments segments = new Segments(resources, directory, tail.segments(), unsynced, retired, nowMs);
        deleteUnusedChecksums(listing, segments);
        if (tail.isChanged()) {
            segments.trimFiles();
        }
        long start = Math.max(logStartOffset, segments.first().baseOffset());
        if (start > segments.endOffset()) {
            // the segments end below the log start offset, so all of their records are deleted
            segments.restartAt(start);
        }
        LeaderEpochs inFile = readEpochs(listing);
        LeaderEpochs saved = saved(inFile, pendingEpochs);
        saved.truncateFromStart(start);
        checkLastEpoch(tail, saved, recoveryPoint);
        LeaderEpochs epochs = epochs(inFile, segments, pendingEpochs, tail.checkedFromOffset());
        epochs.truncateFromStart(start);
        epochs.truncateFromEnd(segments.endOffset() + 1);
        if (!epochs.entries().equals(saved.entries())) {
            onEpochsCorrected.accept(epochs);
        }
        long trustedBelow = tail.isClean() ? segments.endOffset() : tail.checkedFromOffset();
        var producers = new ProducerLoader(resources, listing, producerLimits, timestampMs)
                .load(segments, start, trustedBelow, forgottenUpTo);
        return new LoadedLog(segments, epochs, producers, start, tail.isChanged());
    }

    /**
     * Reopens a log that this process unloaded. Its files are unchanged, so only the end of the last segment is read.
     *
     * @param endOffset the log end offset at the time of unloading
     */
    public LoadedLog resume(
            Path directory,
            SegmentConfig config,
            long endOffset,
            long logStartOffset,
            UnloadedLog resting,
            long forgottenUpTo,
            Unsynced unsynced) {
        SegmentListing listing = new SegmentListing(resources.disk(), directory);
        List<Segment> found = new TailRecovery(resources, listing, config, retired).resume(endOffset);
        found.getLast().aborted().verify(); // an append that met the damage would fail the whole log directory
        ProducerStates producers = resting.restore(producerLimits, endOffset, forgottenUpTo, timestampMs);
        return new LoadedLog(
                new Segments(resources, directory, found, unsynced, retired, nowMs),
                resting.epochs(),
                producers,
                logStartOffset,
                false);
    }

    /** Returns the saved leader epochs of a log, without reading its segments. */
    public LeaderEpochs savedEpochs(Path directory, List<EpochStart> pendingEpochs) {
        return saved(readEpochs(new SegmentListing(resources.disk(), directory)), pendingEpochs);
    }

    private static LeaderEpochs saved(@Nullable LeaderEpochs inFile, List<EpochStart> pendingEpochs) {
        LeaderEpochs saved = new LeaderEpochs(inFile == null ? List.of() : inFile.entries());
        pendingEpochs.forEach(it -> saved.assign(it.epoch(), it.startOffset()));
        return saved;
    }

    /**
     * Throws if a bit was set in the last batch's leader epoch, which neither the CRC nor a later batch shows. Epochs are
     * saved before the recovery point passes them. Any other difference is taken for an outdated epoch file.
     */
    private static void checkLastEpoch(TailRecovery.Recovered tail, LeaderEpochs saved, long recoveryPoint) {
        int known = saved.epochAt(tail.lastBaseOffset());
        if (tail.lastBaseOffset() < recoveryPoint
                && known >= 0
                && tail.lastEpoch() > known
                && Integer.bitCount(tail.lastEpoch() ^ known) == 1) {
            throw corrupt("the batch at offset " + tail.lastBaseOffset() + " has leader epoch " + tail.lastEpoch()
                    + ", but was written in epoch " + known);
        }
    }

    private void retireLeftovers(SegmentListing listing) {
        for (String name : listing.names()) {
            if (name.endsWith(SegmentFiles.DELETED) || name.endsWith(DurableFile.TEMPORARY)) {
                retired.accept(listing.directory().resolve(name));
            } else if (GapMarker.isStale(name, listing)) {
                // Delete the stale gap marker now, not after the usual delay, because a follower may create a new one
                // with the same name.
                resources.disk().delete(listing.directory().resolve(name));
            }
        }
    }

    /** Deletes them now, because a new segment may get the base offset of a dropped one. */
    private void deleteUnusedChecksums(SegmentListing listing, Segments segments) {
        Set<String> used = segments.all().stream()
                .flatMap(segment -> segment.aborted().checksumFile().stream())
                .collect(Collectors.toSet());
        for (String name : listing.names()) {
            if (name.endsWith(IndexChecksum.SUFFIX) && !used.contains(name)) {
                resources.disk().delete(listing.directory().resolve(name));
            }
        }
    }

    /** Returns the leader epochs in the log's own file, or null if they must be rebuilt from the batches. */
    private @Nullable LeaderEpochs readEpochs(SegmentListing listing) {
        if (!listing.has(LEADER_EPOCHS)) {
            return null;
        }
        Path file = listing.directory().resolve(LEADER_EPOCHS);
        try {
            return LeaderEpochs.fromCheckpoint(
                    DurableFile.read(resources.disk(), file).orElse(new byte[0]));
        } catch (MalformedCheckpointException e) {
            return null; // the file is written atomically, so something else has damaged it
        }
    }

    private static LeaderEpochs epochs(
            @Nullable LeaderEpochs inFile, Segments segments, List<EpochStart> pending, long checkedFromOffset) {
        LeaderEpochs epochs = inFile == null ? new LeaderEpochs() : inFile;
        boolean isWhole = inFile != null
                || (!pending.isEmpty()
                        && pending.getFirst().startOffset() <= segments.first().baseOffset());
        for (EpochStart epoch : pending) {
            if (epoch.startOffset() <= segments.endOffset()) {
                epochs.assign(epoch.epoch(), epoch.startOffset());
            }
        }
        if (!isWhole) {
            epochs.clear(); // rebuild from the batches; only epochs without records are lost
        }
        takeEpochs(
                epochs, segments, isWhole ? checkedFromOffset : segments.first().baseOffset());
        if (!isWhole) {
            EpochStart last = pending.isEmpty() ? null : pending.getLast();
            if (last != null && last.epoch() > epochs.latestEpoch() && last.startOffset() <= segments.endOffset()) {
                epochs.assign(last.epoch(), last.startOffset());
            }
        }
        return epochs;
    }

    private static void takeEpochs(LeaderEpochs epochs, Segments segments, long fromOffset) {
        segments.walk(fromOffset, batch -> {
            // Assign only epochs that the history lacks. Assigning a known one again would remove later epochs that
            // have no records yet.
            if (batch.partitionLeaderEpoch() >= 0
                    && epochs.epochAt(batch.baseOffset()) != batch.partitionLeaderEpoch()) {
                epochs.assign(batch.partitionLeaderEpoch(), batch.baseOffset());
            }
        });
    }

    /** Returns the exception for synced data that is damaged or missing. */
    static StorageException corrupt(String message) {
        return new StorageException(Kind.CORRUPT, message);
    }
}
