// SPDX-License-Identifier: Apache-2.0
/**
 * Zero-copy views of record batches (format v2) in a buffer or a file.
 *
 * <p>A view belongs to one buffer and one thread.
 */
@NullMarked
package io.tailrace.protocol.record;

import org.jspecify.annotations.NullMarked;
