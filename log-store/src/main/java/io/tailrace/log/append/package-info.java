// SPDX-License-Identifier: Apache-2.0
/**
 * Prepares produced and replicated batches for writing: validation, recompression, and the in-place assignment of
 * offsets, epochs and timestamps. Start reading at {@code AppendPreparation}.
 *
 * <p>Pure and single-threaded: an instance belongs to one shard.
 */
@NullMarked
package io.tailrace.log.append;

import org.jspecify.annotations.NullMarked;
