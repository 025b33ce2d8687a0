// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.protocol.record.IntactBatches;
import io.tailrace.protocol.record.RecordBatchView;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;

/**
 * Loads state from a log: offsets, transactions, share groups, schemas and revocations. Its host sends
 * {@link #nextRequest} to the partition's leader, passes the reply to {@link #onReply}, and repeats that.
 *
 * <p><b>It knows the true end.</b> A new leader's log looks shorter than it is until the high watermark is known. So the
 * end comes from ListOffsets, which refuses until then (KIP-207), and never from a read.
 *
 * <p><b>It passes on only intact batches.</b> The leader checks them, and gives way to another replica if its log is
 * damaged. They are checked again here, because the loaded state would keep any damage. Damage is never skipped.
 *
 * <p>It reads one bounded part at a time, but a single batch may exceed the bound (KAFKA-7286). Compaction leaves gaps,
 * so the next offset comes from the log, never from counting (KAFKA-9065). Only one thread may use it at a time.
 */
public final class LogReplay {

    private static final int PART_BYTES = 1 << 20;
    private static final long LOADING_WAIT_MS = 1_000;
    private static final long FOLLOWING_WAIT_MS = 60_000;
    private static final long LATEST = -1;
    private static final long EARLIEST = -2;
    private static final int UNKNOWN = -1;

    /**
     * Whole, intact batches.
     *
     * @param fromOffset the first batch may have records below this offset, which must be ignored
     * @param aborted the aborted transactions among the batches; empty for a coordinator, which reads the markers
     */
    public record Part(ByteBuffer batches, long fromOffset, List<Read.AbortedTransaction> aborted) {}

    /**
     * The log cannot be read now, and the host may try again. After OFFSET_OUT_OF_RANGE the replay starts over, because
     * the log has lost records that were passed on. After CORRUPT_MESSAGE the state is known to be incomplete.
     */
    public static final class ReplayException extends RuntimeException {
        private final Errors error;

        ReplayException(Errors error) {
            super(error == Errors.CORRUPT_MESSAGE ? "the log is corrupt" : error.name(), null, false, false);
            this.error = error;
        }

        public Errors error() {
            return error;
        }
    }

    private final PartitionKey partition;
    private final int leaderEpoch;
    private final LogCursor cursor;
    private long endOffset = UNKNOWN;

    private LogReplay(PartitionKey partition, int leaderEpoch) {
        this.partition = partition;
        this.leaderEpoch = leaderEpoch;
        this.cursor = isLeader() ? LogCursor.uncommitted(UNKNOWN) : new LogCursor(UNKNOWN, LogCursor.NO_EPOCH);
    }

    /** Creates a replay of the committed records, from whichever node leads. */
    public static LogReplay committed(PartitionKey partition) {
        return new LogReplay(partition, UNKNOWN);
    }

    /**
     * Creates a coordinator's replay of the whole log that it leads in this epoch. Its reads wait at the high watermark,
     * because records above it may still be truncated.
     */
    public static LogReplay asLeader(PartitionKey partition, int leaderEpoch) {
        return new LogReplay(partition, leaderEpoch);
    }

    /** Returns true if the records up to the true end have been passed on. Further requests wait for new ones. */
    public boolean isLoaded() {
        return endOffset != UNKNOWN && cursor.offset() >= endOffset;
    }

    /** Returns the offset below which all records have been passed on. */
    public long offset() {
        return Math.max(0, cursor.offset());
    }

    /** @param nowMs the time of the steady clock */
    public LogRequest<?> nextRequest(long nowMs) {
        boolean hasStart = cursor.offset() != UNKNOWN;
        if (!hasStart || endOffset == UNKNOWN) {
            ListOffsets.Part part = new ListOffsets.Part(partition, leaderEpoch, hasStart ? LATEST : EARLIEST);
            return new ListOffsets(isLeader() ? Isolation.LOG_END : Isolation.READ_COMMITTED, List.of(part));
        }
        long deadlineMs = nowMs + (isLoaded() ? FOLLOWING_WAIT_MS : LOADING_WAIT_MS);
        return cursor.readInEpoch(partition, leaderEpoch, deadlineMs, PART_BYTES)
                .checked();
    }

    /**
     * Passes the batches of a reply to {@code state}, and releases them. It may block, so call it on a worker. If
     * {@code state} throws, the next request reads the same batches.
     *
     * @throws ReplayException if the leader has refused, or the next batch is damaged
     */
    public void onReply(Object reply, Consumer<Part> state) {
        switch (reply) {
            case ListOffsets.Reply found -> onOffset(found.results().getFirst());
            case Read.Reply read -> onStep(cursor.onReply(read), state);
            default -> throw new IllegalArgumentException("unexpected reply: " + reply);
        }
    }

    private boolean isLeader() {
        return leaderEpoch != UNKNOWN;
    }

    private void onOffset(ListOffsets.Result result) {
        if (result.error() != Errors.NONE) {
            throw failure(result.error());
        }
        if (cursor.offset() == UNKNOWN) {
            cursor.skipTo(result.offset());
        } else {
            endOffset = result.offset();
        }
    }

    private void onStep(LogCursor.Step step, Consumer<Part> state) {
        switch (step) {
            case LogCursor.Records it -> onRecords(it, state);
            case LogCursor.AtEnd it -> forgetEndUnlessLoaded();
            case LogCursor.Gap it -> {
                cursor.skipTo(it.nextOffset());
                forgetEndUnlessLoaded();
            }
            case LogCursor.Trimmed it -> throw failure(Errors.OFFSET_OUT_OF_RANGE);
            case LogCursor.Diverged it -> throw failure(Errors.OFFSET_OUT_OF_RANGE);
            case LogCursor.RetryAfter it -> {
                if (it.error() != Errors.OFFSET_NOT_AVAILABLE) {
                    throw failure(it.error());
                }
                forgetEndUnlessLoaded(); // The read has waited, and the leader does not know the end.
            }
        }
    }

    private void onRecords(LogCursor.Records read, Consumer<Part> state) {
        ByteBuffer bytes = read.stored().copyAndRelease();
        long visibleEnd = isLeader() ? read.log().highWatermark() : read.log().stableEnd();
        IntactBatches intact = IntactBatches.of(bytes, cursor.offset(), visibleEnd);
        if (intact.sizeBytes() == 0) {
            throw failure(Errors.CORRUPT_MESSAGE);
        }
        bytes.limit(intact.sizeBytes());
        state.accept(new Part(bytes.duplicate(), cursor.offset(), read.aborted()));
        for (RecordBatchView batch = new RecordBatchView().over(bytes); batch.next(); ) {
            // A leader's own log cannot diverge within its epoch.
            cursor.moveTo(batch.nextOffset(), isLeader() ? LogCursor.NO_EPOCH : batch.partitionLeaderEpoch());
        }
    }

    /** The log may grow while loading is stuck, and an unclean election may shorten it. */
    private void forgetEndUnlessLoaded() {
        if (!isLoaded()) {
            endOffset = UNKNOWN;
        }
    }

    private ReplayException failure(Errors error) {
        if (error == Errors.OFFSET_OUT_OF_RANGE) {
            cursor.skipTo(UNKNOWN);
        } else if (error == Errors.CORRUPT_MESSAGE) {
            endOffset = UNKNOWN;
        }
        forgetEndUnlessLoaded();
        return new ReplayException(error);
    }
}
