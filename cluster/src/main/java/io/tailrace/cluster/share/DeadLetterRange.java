// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

/**
 * Consecutive records that are not delivered again, and must be written to the dead-letter topic. Both offsets are
 * inclusive.
 */
public record DeadLetterRange(long first, long last, int deliveries) {}
