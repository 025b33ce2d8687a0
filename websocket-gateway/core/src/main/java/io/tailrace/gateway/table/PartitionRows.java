// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import io.tailrace.cluster.bus.Read;
import io.tailrace.gateway.session.KeyScope;
import io.tailrace.gateway.session.Position;
import io.tailrace.gateway.wire.BatchScan;
import io.tailrace.gateway.wire.View;
import io.tailrace.protocol.record.RecordBatchView;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The versions that one partition contributes to a table, in offset order. It applies the reads of the log, and does no I/O.
 *
 * <p>Compaction removes records without notice. An <i>audit</i> therefore reads the log again where versions may have gone:
 * at the oldest tombstones, or everywhere if a tombstone may have expired before the table read it.
 */
final class PartitionRows {
    static final long NO_AUDIT = -1;

    /** A read is applied only until it has taken this much heap, as compressed batches can expand a thousandfold. */
    private static final long STEP_BYTES = 2 << 20;

    private static final int MAX_EPOCHS = 32;

    private final int partition;
    private final Rows rows;
    private final TableMemory memory;
    private final View kept;

    /** The end offset of each recent leader epoch. */
    private final NavigableMap<Integer, Long> epochEnds = new TreeMap<>();

    private Position position = Position.at(0);
    private long logStart;
    private long logStartHash;

    /** From this offset on, the table knows every key that was written or deleted. */
    private long completeFrom;

    /** Before this position, the table may lack a key that a client has, because an unread record has replaced it. */
    private long resumableAt;

    /** Versions below this offset may have been deleted by a tombstone that the table never saw. */
    private long doubtfulBelow;

    private @Nullable Version oldest;
    private @Nullable Version newest;
    private int tombstones;

    /** The next version of the running audit. */
    private @Nullable Version audited;

    /** Versions that the log has lost. They stay until {@link #missingUntil}, as unread records may replace them. */
    private final Set<Version> missing = new HashSet<>();

    private long missingUntil;

    /** @param kept selects the records whose values the table keeps */
    PartitionRows(int partition, Rows rows, TableMemory memory, View kept) {
        this.partition = partition;
        this.rows = rows;
        this.memory = memory;
        this.kept = kept;
    }

    Position position() {
        return position;
    }

    /** Returns a hash of the log start offset, which is 0 for a log that has lost nothing. */
    long logStartHash() {
        return logStartHash;
    }

    /**
     * Applies batches that were read at {@link #position}.
     *
     * @param logEnd the last stable offset at the time of that read
     * @param isLate whether the table has been behind for so long that tombstones may have expired
     */
    void append(List<Read.AbortedTransaction> aborted, ByteBuffer batches, long logEnd, boolean isLate) {
        boolean isCompacted = noteHistory(batches);
        if (isCompacted) {
            resumableAt = logEnd;
        }
        if (isCompacted && isLate && oldest != null) {
            doubtfulBelow = position.offset();
            audited = null;
        }
        KeyScope scope = kept.filter().keyScope();
        long limit = memory.usedBytes() + STEP_BYTES;
        BatchScan scan = new BatchScan(position);
        try {
            scan.run(aborted, batches, record -> {
                if (memory.usedBytes() > limit) {
                    return false;
                }
                if (scope == null || scope.contains(record.key())) {
                    add(new Version(partition, record, kept.shows(record)));
                }
                return true;
            });
        } finally {
            position = scan.position();
        }
        removeMissing();
    }

    /** Notes the epochs of the batches, and returns true if compaction has removed records among them. */
    private boolean noteHistory(ByteBuffer batches) {
        long expected = position.offset();
        for (RecordBatchView batch = new RecordBatchView().over(batches); batch.next(); ) {
            if (batch.recordCount() < batch.nextOffset() - batch.baseOffset()) {
                completeFrom = Math.max(completeFrom, batch.nextOffset());
            } else if (batch.baseOffset() > expected) {
                completeFrom = Math.max(completeFrom, batch.baseOffset());
            }
            expected = batch.nextOffset();
            epochEnds.put(batch.partitionLeaderEpoch(), expected);
            if (epochEnds.size() > MAX_EPOCHS) {
                epochEnds.pollFirstEntry();
            }
        }
        return completeFrom > position.offset();
    }

    /** Removes the versions that retention has deleted. */
    void startAt(long offset) {
        if (offset <= logStart) {
            return;
        }
        logStart = offset;
        logStartHash = TableToken.hash(partition, offset);
        while (oldest != null && oldest.offset < logStart) {
            remove(oldest);
        }
        if (position.offset() < logStart) {
            position = Position.at(logStart);
        }
        removeMissing();
    }

    /** Returns true if the position is part of this log's history, and the table knows all changes since. */
    boolean knowsChangesSince(Position since) {
        return since.offset() >= completeFrom
                && since.offset() <= position.offset()
                && (since.offset() == logStart || since.offset() <= epochEnds.getOrDefault(since.leaderEpoch(), -1L));
    }

    /** Returns true while the table may have a row that was deleted. */
    boolean isInDoubt() {
        return doubtfulBelow > 0;
    }

    void startAudit() {
        if (audited == null && missing.isEmpty() && (tombstones > 0 || isInDoubt())) {
            audited = oldest;
            skipToSuspect();
        }
    }

    /** Returns the offset that the audit reads next, or {@link #NO_AUDIT}. */
    long auditOffset() {
        return audited == null ? NO_AUDIT : audited.offset;
    }

    /**
     * Compares the versions with batches that were read at {@link #auditOffset}.
     *
     * @param logEnd the last stable offset at the time of that read
     */
    void audit(long from, List<Read.AbortedTransaction> aborted, ByteBuffer batches, long logEnd) {

        BatchScan scan = new BatchScan(Position.at(from));
        scan.run(aborted, batches, record -> {
            markMissingBelow(record.offset());
            if (audited != null && audited.offset == record.offset()) {
                // Tombstones expire in offset order, so those after one that is still there need no check.
                audited = audited.isTombstone && audited.offset >= doubtfulBelow ? null : audited.next;
            }
            return audited != null;
        });
        markMissingBelow(scan.position().offset());
        missingUntil = logEnd;

        skipToSuspect();
    }

    private void markMissingBelow(long offset) {
        for (; audited != null && audited.offset < offset; audited = audited.next) {
            missing.add(audited);
        }
    }

    private void skipToSuspect() {
        while (audited != null && !audited.isTombstone && audited.offset >= doubtfulBelow) {
            audited = audited.next;
        }
        removeMissing();
        if (audited == null) {
            doubtfulBelow = 0;
        }
    }

    /** Returns true if the versions are exactly those of the log up to the position. */
    boolean isExact() {
        return !isInDoubt() && missing.isEmpty() && position.offset() >= resumableAt;
    }

    private void removeMissing() {
        if (!missing.isEmpty() && position.offset() >= missingUntil) {
            List.copyOf(missing).forEach(this::remove);
        }
    }

    private void add(Version version) {
        version.previous = newest;
        if (newest == null) {
            oldest = version;
        } else {
            newest.next = version;
        }
        newest = version;
        tombstones += version.isTombstone ? 1 : 0;
        Version replaced = rows.replace(version.key, partition, version);
        if (replaced != null) {
            unlink(replaced);
        }
    }

    private void remove(Version version) {
        completeFrom = Math.max(completeFrom, version.offset + 1);
        rows.replace(version.key, partition, null);
        unlink(version);
    }

    private void unlink(Version version) {
        if (version.previous == null) {
            oldest = version.next;
        } else {
            version.previous.next = version.next;
        }
        if (version.next == null) {
            newest = version.previous;
        } else {
            version.next.previous = version.previous;
        }
        if (version.equals(audited)) {
            audited = version.next;
        }
        if (!missing.isEmpty()) {
            missing.remove(version);
        }
        tombstones -= version.isTombstone ? 1 : 0;
        // A dead version in the old generation would keep its young neighbours alive.
        version.previous = null;
        version.next = null;
    }

    /** Frees the versions at once, although a read in flight still refers to this object. */
    void clear() {
        oldest = null;
        newest = null;
        audited = null;
        missing.clear();
    }
}
