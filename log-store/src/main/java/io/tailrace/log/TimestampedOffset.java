// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

/**
 * A record found by timestamp.
 *
 * @param leaderEpoch the epoch of the record's batch
 */
public record TimestampedOffset(long offset, long timestampMs, int leaderEpoch) {}
