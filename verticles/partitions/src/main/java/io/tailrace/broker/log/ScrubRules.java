// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.log;

/**
 * The settings of the scrub, which checks logs for corruption.
 *
 * @param intervalMs the pause between two rounds
 * @param maxBytesPerSecond the maximum read rate
 */
public record ScrubRules(long intervalMs, long maxBytesPerSecond) {}
