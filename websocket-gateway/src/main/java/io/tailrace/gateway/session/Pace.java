// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.session;

/**
 * How a subscription thins out updates.
 *
 * @param latestPerKey whether a read delivers only the last record of each key; the log keeps the others
 * @param everyMs the pause between catching up and the next read; 0 for none
 */
public record Pace(boolean latestPerKey, long everyMs) {

    /** Every record, at once. */
    public static final Pace ALL = new Pace(false, 0);
}
