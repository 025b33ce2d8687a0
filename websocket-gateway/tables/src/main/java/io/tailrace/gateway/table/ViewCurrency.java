// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

/**
 * Decides from the answers of a view's leaders from which offset on the view is up to date with its source.
 *
 * <p>A new leader knows nothing until it has read the source once, so its first answers say that the view is not current. They count
 * as no answer, for as long as a table also stays complete without one.
 */
final class ViewCurrency {

    private static final long NEVER = Long.MAX_VALUE;

    private long currentFrom = NEVER;
    private int confirmedEpoch;
    private long confirmedMs;

    /**
     * @param logEnd the end of the view's log after the answer
     * @param leaderEpoch the view's when the check began, at {@code askedMs}
     */
    void onCurrent(long logEnd, int leaderEpoch, long askedMs) {
        currentFrom = Math.min(currentFrom, logEnd);
        confirmedEpoch = leaderEpoch;
        confirmedMs = askedMs;
    }

    /** @param leaderEpoch the view's now */
    void onNotCurrent(int leaderEpoch, long nowMs) {
        if (leaderEpoch == confirmedEpoch || nowMs - confirmedMs > LagWatch.MAX_LAG_MS) {
            currentFrom = NEVER;
        }
    }

    boolean isCurrentAt(long offset) {
        return offset >= currentFrom;
    }
}
