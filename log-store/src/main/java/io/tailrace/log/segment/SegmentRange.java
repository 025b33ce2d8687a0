// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import io.tailrace.log.disk.SharedFile;

/**
 * Consecutive whole batches in one segment file.
 *
 * @param file holds a reference that the caller must release
 * @param position the byte position of the first batch
 * @param baseOffset the base offset of the first batch
 * @param endOffset the offset for the next read
 */
public record SegmentRange(SharedFile file, long position, int sizeBytes, long baseOffset, long endOffset) {}
