// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

/**
 * Tracks the first offset at which a view is known to be up to date with its source, from the responses of its leader.
 *
 * <p>A new leader reports "not current" until it has read the source once. Such responses are ignored for {@link LagWatch#MAX_LAG_MS}
 * after the last confirmation, which is also how long a table tolerates a silent leader.
 */
final class ViewCurrency {

    private static final long NEVER = Long.MAX_VALUE;

    private long currentFrom = NEVER;
    private int confirmedEpoch;
    private long confirmedMs;

    /**
     * @param logEnd the end of the view's log after the answer
     * @param leaderEpoch the view's leader epoch at {@code askedMs}, when the check began
     */
    void onCurrent(long logEnd, int leaderEpoch, long askedMs) {
        currentFrom = Math.min(currentFrom, logEnd);
        confirmedEpoch = leaderEpoch;
        confirmedMs = askedMs;
    }

    /** @param leaderEpoch the view's current leader epoch */
    void onNotCurrent(int leaderEpoch, long nowMs) {
        if (leaderEpoch == confirmedEpoch || nowMs - confirmedMs > LagWatch.MAX_LAG_MS) {
            currentFrom = NEVER;
        }
    }

    boolean isCurrentAt(long offset) {
        return offset >= currentFrom;
    }
}
