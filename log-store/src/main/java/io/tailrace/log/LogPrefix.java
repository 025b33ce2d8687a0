// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.epoch.EpochStart;
import io.tailrace.log.epoch.LeaderEpochs;
import io.tailrace.log.recovery.DurableFile;
import io.tailrace.log.recovery.LoadedLog;
import io.tailrace.log.segment.BatchHit;
import io.tailrace.log.segment.GapMarker;
import io.tailrace.log.segment.SegmentFiles;
import io.tailrace.log.segment.Segments;
import io.tailrace.log.txn.AbortedTransaction;
import io.tailrace.log.txn.AbortedTransactions;
import io.tailrace.protocol.record.RecordBatchView;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Records that go before the start of a log, as one sealed segment. The shard creates it, another thread writes it to a
 * temporary file, and the shard then {@linkplain #prependTo prepends} it.
 *
 * <p>The checkpoint that has the lower start offset and the earlier leader epochs commits the change. After a crash
 * before that, the segment lies below the start of the log, and retention deletes it. The methods throw {@link
 * io.tailrace.log.disk.StorageException} if the disk fails.
 */
public final class LogPrefix {
    /** The result of {@link #prependTo}. */
    public enum Outcome {
        PREPENDED,
        /** The log has changed since the prefix was created. */
        OUTDATED,
        /** The log has other records than the prefix where they overlap. */
        DIVERGED
    }

    private final Disk disk;
    private final Path directory;
    private final long reservedBytes;
    private final long endOffset;

    /** The base offset of the log's first segment. That segment may have batches below {@link #endOffset}. */
    private final long firstBase;

    private final RecordBatchView batch = new RecordBatchView();
    private final LeaderEpochs epochs = new LeaderEpochs();
    private final AbortedTransactions aborted = new AbortedTransactions();
    /** For each producer whose transaction is open at the end of the prefix, the offset of its last record. */
    private final Map<Long, Long> open = new HashMap<>();

    private @Nullable Path temporary;
    private @Nullable DiskFile file;
    private long baseOffset;
    /** The end of the last batch that begins below {@link #firstBase}. */
    private long batchesEnd;

    private long sizeBytes;
    private int bytesLeftInBatch;
    private boolean keepsBatch;
    private long lastBatchOffset = -1;
    private long lastBatchCrc;

    private LogPrefix(LogState state, long firstBase) {
        this.disk = state.shard().resources().disk();
        this.directory = state.files().directory();
        this.reservedBytes = state.logDir().lowBytes();
        this.endOffset = state.logStartOffset();
        this.firstBase = firstBase;
    }

    /** Returns an empty prefix for a log. Returns none while retention has yet to delete a segment below its start. */
    public static Optional<LogPrefix> of(PartitionLog log) {
        LogState state = log.state();
        Segments segments = state.loaded().segments();
        return segments.floor(state.logStartOffset()) > 0
                ? Optional.empty()
                : Optional.of(new LogPrefix(state, segments.first().baseOffset()));
    }

    /** Returns the start offset of the log. */
    public long endOffset() {
        return endOffset;
    }

    public Path logDirectory() {
        return directory.resolve("..").normalize();
    }

    /** Returns how many bytes can be written before the log directory is low on space. */
    public long availableBytes() {
        return Math.max(0, disk.usableBytes(logDirectory()) - reservedBytes);
    }

    /**
     * Creates the temporary file. The caller must {@link #discard} the prefix in the end.
     *
     * @param transactions all aborted transactions that overlap the records
     * @param nonce makes the name unique, because the deletion of an earlier temporary file may be pending
     */
    public void begin(long startOffset, List<AbortedTransaction> transactions, long nonce) {
        baseOffset = startOffset;
        batchesEnd = startOffset;
        // The index also gets the transactions whose markers come later, because a log that began after their first
        // record does not know that record. The low stable offset keeps lookups from stopping in this segment.
        transactions.stream()
                .filter(it -> it.firstOffset() < firstBase && it.lastOffset() >= startOffset)
                .sorted(Comparator.comparingLong(AbortedTransaction::lastOffset))
                .forEach(it -> aborted.append(
                        new AbortedTransaction(it.producerId(), it.firstOffset(), it.lastOffset(), startOffset)));
        String suffix = SegmentFiles.LOG + "." + nonce + DurableFile.TEMPORARY;
        temporary = directory.resolve(SegmentFiles.name(startOffset, suffix));
        file = disk.open(temporary, Disk.OpenMode.TRUNCATE);
    }

    /** Takes the next bytes of the batches, which may go beyond {@link #endOffset}. A header must not be split. */
    public void append(ByteBuffer bytes) {
        int keptEnd = bytes.position();
        for (int at = bytes.position(); at < bytes.limit(); ) {
            if (bytesLeftInBatch == 0) {
                onHeader(batch.at(bytes, at));
            }
            int length = Math.min(bytesLeftInBatch, bytes.limit() - at);
            bytesLeftInBatch -= length;
            at += length;
            keptEnd = keepsBatch ? at : keptEnd;
        }
        if (file != null && keptEnd > bytes.position()) {
            file.write(bytes.duplicate().limit(keptEnd), sizeBytes);
            sizeBytes += keptEnd - bytes.position();
        }
    }

    private void onHeader(RecordBatchView header) {
        bytesLeftInBatch = header.sizeInBytes();
        keepsBatch = header.nextOffset() <= firstBase;
        batchesEnd = header.baseOffset() < firstBase ? header.nextOffset() : batchesEnd;
        if (header.baseOffset() < endOffset) {
            lastBatchOffset = header.baseOffset();
            lastBatchCrc = header.crc();
            if (header.isControl()) {
                open.remove(header.producerId());
            } else if (header.isTransactional()) {
                open.put(header.producerId(), header.lastOffset());
            }
            if (header.partitionLeaderEpoch() >= 0) {
                epochs.assign(header.partitionLeaderEpoch(), header.baseOffset());
            }
        }
    }

    /** Makes the batches durable. */
    public void finish() {
        if (file != null) {
            file.sync();
        }
    }

    /** Removes the temporary file, if it is still there. */
    public void discard() {
        if (file != null) {
            file.close();
            file = null;
        }
        if (temporary != null) {
            disk.delete(temporary);
        }
    }

    /**
     * Returns the last offset of the records whose transactions have no marker, neither in this prefix nor in the log. A
     * replica that copied or replayed them would keep its last stable offset there for ever.
     *
     * @param minStartOffset the records below this offset stay deleted
     * @param markersEnd no marker of these transactions can lie at or above this offset
     */
    public OptionalLong lastUnfinishedOffset(PartitionLog log, long minStartOffset, long markersEnd) {
        Map<Long, Long> unfinished = new HashMap<>(open);
        unfinished.values().removeIf(offset -> offset < minStartOffset);
        LogState state = log.state();
        return state.guarded(() -> {
            state.loaded().segments().walk(endOffset, base -> base < markersEnd && !unfinished.isEmpty(), later -> {
                if (later.isControl()) {
                    unfinished.remove(later.producerId());
                }
            });
            return unfinished.values().stream().mapToLong(Long::longValue).max();
        });
    }

    /**
     * Puts the finished records before the log. It reads the headers of the batches, and blocks for a few syncs. The log
     * must not be moving to another directory.
     *
     * @param minStartOffset the records below this offset stay deleted
     */
    public Outcome prependTo(PartitionLog log, long minStartOffset) {
        LogState state = log.state();
        LoadedLog loaded = state.loaded();
        Path source = temporary;
        long start = Math.max(baseOffset, minStartOffset);
        if (source == null
                || start >= endOffset
                || state.logStartOffset() != endOffset
                || loaded.segments().first().baseOffset() != firstBase
                || !state.files().directory().equals(directory)
                || !disk.exists(source)) {
            return Outcome.OUTDATED;
        }
        return state.guarded(() -> {
            if (lastBatchOffset >= firstBase && !hasLastBatch(loaded.segments())) {
                return Outcome.DIVERGED;
            }
            if (baseOffset < firstBase) {
                addSegment(loaded.segments(), source, state.config().segments().indexIntervalBytes());
                state.sizeBytes(loaded.segments().sizeBytes());
            }
            addEpochs(loaded.epochs(), start);
            state.tickets().epochsRewritten(loaded.epochs());
            state.startAt(start);
            state.shard().startMoved(state.partition(), start);
            assert state.checkInvariants();
            return Outcome.PREPENDED;
        });
    }

    /** A follower has never compared the batches below its start with those of its leader. */
    private boolean hasLastBatch(Segments segments) {
        BatchHit local = segments.first()
                .firstBatchAtOrAfter(Long.MIN_VALUE, lastBatchOffset)
                .orElse(null);
        return local != null
                && local.baseOffset() == lastBatchOffset
                && batch.at(local.bytes(), 0).crc() == lastBatchCrc;
    }

    private void addSegment(Segments segments, Path source, int indexIntervalBytes) {
        for (String suffix : SegmentFiles.SUFFIXES) {
            disk.delete(directory.resolve(SegmentFiles.name(baseOffset, suffix)));
        }
        // The transaction index comes first, because a segment without one counts as having no aborted records.
        if (!aborted.isEmpty()) {
            DurableFile.write(
                    disk,
                    directory.resolve(SegmentFiles.name(baseOffset, SegmentFiles.TRANSACTION_INDEX)),
                    aborted.encode().array());
        }
        if (batchesEnd < firstBase) {
            // Compaction has removed these offsets before the topic was tiered. They must not pass for a lost segment.
            GapMarker.create(disk, directory, batchesEnd, firstBase);
        }
        Path target = directory.resolve(SegmentFiles.name(baseOffset, SegmentFiles.LOG));
        segments.prepend(baseOffset, indexIntervalBytes, () -> disk.rename(source, target));
    }

    private void addEpochs(LeaderEpochs history, long start) {
        List<EpochStart> later = history.entries();
        history.clear();
        for (EpochStart epoch : epochs.entries()) {
            if (later.isEmpty() || epoch.epoch() <= later.getFirst().epoch()) {
                history.assign(epoch.epoch(), epoch.startOffset());
            }
        }
        later.forEach(epoch -> history.assign(epoch.epoch(), epoch.startOffset()));
        history.truncateFromStart(start);
    }
}
