// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.retention;

/**
 * The retention policy's view of a segment.
 *
 * @param endOffset the next segment's base offset, or the log end offset
 * @param newestMs the greatest record timestamp, or the file's modification time if no record has one
 */
public record RetainedSegment(long baseOffset, long endOffset, long sizeBytes, long newestMs) {}
