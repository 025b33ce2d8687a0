// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.session;

/**
 * Options with which a subscriber receives fewer or less frequent updates.
 *
 * @param latestPerKey whether each read delivers only the last record of each key and skips the earlier ones
 * @param everyMs the pause between reaching the end of the log and the next read; 0 for none
 */
public record Pace(boolean latestPerKey, long everyMs) {

    /** The default: every record is delivered, without delay. */
    public static final Pace ALL = new Pace(false, 0);
}
