// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import java.nio.ByteBuffer;

/**
 * A batch that a search found.
 *
 * @param endOffset exclusive
 * @param bytes a copy of the whole batch
 */
public record BatchHit(long baseOffset, long endOffset, ByteBuffer bytes) {}
