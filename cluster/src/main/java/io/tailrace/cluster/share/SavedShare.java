// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.jspecify.annotations.Nullable;

/**
 * The persistent state of a {@link SharePartition}.
 *
 * @param startOffset all earlier records are finished; -1 if the start is not decided yet
 * @param doneCount the number of finished records at or above the start offset
 * @param batches the states of records at or above the start offset; records without an entry were never delivered
 */
public record SavedShare(long startOffset, int doneCount, List<StateBatch> batches) {

    /**
     * The start offset of a share-partition that no member has read yet. The offset reset policy decides it at the
     * first fetch.
     */
    public static final long UNDECIDED = -1;

    public SavedShare {
        batches = List.copyOf(batches);
    }

    /** Returns true if all offsets are in the valid range. */
    boolean isValid() {
        return startOffset >= UNDECIDED
                && batches.stream()
                        .allMatch(batch ->
                                batch.first() >= 0 && batch.first() <= batch.last() && batch.last() < Long.MAX_VALUE);
    }

    public static SavedShare startingAt(long offset) {
        return new SavedShare(offset, 0, List.of());
    }

    /** Returns null if no record waits for its dead letter, or if a release before 0.7.0 has stored this state. */
    public @Nullable LetterMark letterMark() {
        for (StateBatch batch : batches) {
            if (batch.mark() != null) {
                return batch.mark();
            }
        }
        return null;
    }

    /** Returns this state with each due time replaced. Ranges without one stay as they are. */
    private SavedShare withDueTimes(ToLongFunction<StateBatch> dueMs) {
        return new SavedShare(
                startOffset,
                doneCount,
                batches.stream()
                        .map(it -> it.dueMs() == 0
                                ? it
                                : new StateBatch(
                                        it.first(), it.last(), it.state(), it.deliveries(), dueMs.applyAsLong(it)))
                        .toList());
    }

    /** Converts the due times from the leader's steady clock to the wall clock. Both arguments are the same instant. */
    public SavedShare toWallClock(long steadyMs, long wallMs) {
        return withDueTimes(batch -> batch.dueMs() - steadyMs + wallMs);
    }

    /**
     * The reverse of {@link #toWallClock}. No record waits longer than if it were released now, because the writer's
     * clock may have been ahead, or the group's backoff longer.
     */
    public SavedShare toSteadyClock(long steadyMs, long wallMs, ShareLimits limits) {
        return withDueTimes(batch -> batch.dueMs() <= wallMs
                ? 0
                : Math.min(batch.dueMs() - wallMs + steadyMs, limits.pausedUntilMs(batch.deliveries(), steadyMs)));
    }

    /**
     * A range of records with one state; both offsets are inclusive.
     *
     * @param dueMs when the retry backoff of available records ends, or 0. Kafka's messages have no field for it, so it
     *     is a tagged field, which other readers skip
     * @param mark another tagged field. The first range in the state ARCHIVING carries it for all
     */
    public record StateBatch(
            long first, long last, DeliveryState state, int deliveries, long dueMs, @Nullable LetterMark mark) {
        /** Far above the tags that Kafka assigns. */
        private static final int DUE_TAG = 10_000;

        private static final int MARK_TAG = 10_001;

        public StateBatch(long first, long last, DeliveryState state, int deliveries, long dueMs) {
            this(first, last, state, deliveries, dueMs, null);
        }

        public StateBatch(long first, long last, DeliveryState state, int deliveries) {
            this(first, last, state, deliveries, 0);
        }

        /**
         * @param code Kafka's number of the state
         * @param message Kafka's form of the range, which may have a due time
         */
        public static StateBatch of(long first, long last, byte code, short deliveries, Message message) {
            DeliveryState state = DeliveryState.of(code);
            long dueMs = 0;
            LetterMark mark = null;
            for (RawTaggedField field : message.unknownTaggedFields()) {
                if (state == DeliveryState.AVAILABLE && field.tag() == DUE_TAG && field.size() == Long.BYTES) {
                    dueMs = Math.max(0, ByteBuffer.wrap(field.data()).getLong());
                } else if (state == DeliveryState.ARCHIVING
                        && field.tag() == MARK_TAG
                        && field.size() == LetterMark.BYTES) {
                    mark = LetterMark.decode(field.data());
                }
            }
            return new StateBatch(first, last, state, deliveries, dueMs, mark);
        }

        /** Adds the tagged fields to Kafka's form of this range. Returns that message. */
        public <M extends Message> M tag(M message) {
            if (dueMs != 0) {
                message.unknownTaggedFields()
                        .add(new RawTaggedField(
                                DUE_TAG,
                                ByteBuffer.allocate(Long.BYTES).putLong(dueMs).array()));
            }
            if (mark != null) {
                message.unknownTaggedFields().add(new RawTaggedField(MARK_TAG, mark.encode()));
            }
            return message;
        }
    }
}
