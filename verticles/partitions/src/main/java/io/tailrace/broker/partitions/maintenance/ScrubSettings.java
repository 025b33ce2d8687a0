// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions.maintenance;

/**
 * The settings of the scrub, which checks logs for corruption.
 *
 * @param intervalMs the pause between two passes over all logs
 * @param maxBytesPerSecond the maximum read rate
 */
public record ScrubSettings(long intervalMs, long maxBytesPerSecond) {}
