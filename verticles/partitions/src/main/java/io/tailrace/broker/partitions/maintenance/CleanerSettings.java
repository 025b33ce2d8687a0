// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions.maintenance;

/**
 * The settings of compaction.
 *
 * @param backoffMs the pause when no log is due
 * @param mapBytes the maximum size of the key map
 * @param maxBytesPerSecond the maximum read rate
 */
public record CleanerSettings(long backoffMs, int mapBytes, double maxBytesPerSecond) {}
