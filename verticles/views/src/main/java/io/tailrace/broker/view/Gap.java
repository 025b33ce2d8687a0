// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.view;

import org.jspecify.annotations.Nullable;

/**
 * Records that compaction removed from a partition of the source before the view read them. Each was replaced by a later record of
 * its key. Until the view has passed all of those, any row from before the gap may have missed a change.
 *
 * @param lastBeforeMs rows with a later timestamp follow the gap; {@link #UNKNOWN} until a record follows it
 * @param untilOffset the replacing records lie before this offset
 * @param untilMs if not 0, they may also be all records with an earlier timestamp
 */
record Gap(long lastBeforeMs, long untilOffset, long untilMs) {

    static final long UNKNOWN = Long.MAX_VALUE;

    /** @param isImported true if a mirror may not have copied the replacing records yet */
    static Gap foundIn(SourceRead.Bounds log, boolean isImported, long wallMs) {
        return new Gap(UNKNOWN, log.end().offset(), isImported || log.end().isUnknown() ? wallMs : 0);
    }

    /**
     * Returns this gap as it is for the next record, or null if the view has passed all replacing records.
     *
     * @param previousMs the timestamp of the last derived record, or -1
     * @param next null if it has not been read yet
     */
    @Nullable
    Gap at(long offset, long previousMs, @Nullable Stamp next) {
        if (offset >= untilOffset && (untilMs == 0 || (next != null && next.timestampMs() >= untilMs))) {
            return null;
        }
        return next == null || lastBeforeMs != UNKNOWN
                ? this
                : new Gap(Math.max(previousMs, next.timestampMs() - 1), untilOffset, untilMs);
    }

    /** Returns true if a row from this partition was derived after the gap. */
    boolean precedes(Stamp row) {
        return row.timestampMs() > lastBeforeMs;
    }
}
