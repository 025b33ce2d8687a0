// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.compaction;

/**
 * The cleaner's view of a sealed segment.
 *
 * @param endOffset the next segment's base offset
 * @param firstTimestampMs the greatest timestamp of its first batch, or -1 if unknown
 * @param maxTimestampMs the greatest timestamp of its records, or -1 if none has one
 */
public record SealedSegment(
        long baseOffset, long endOffset, long sizeBytes, long firstTimestampMs, long maxTimestampMs) {}
