// SPDX-License-Identifier: Apache-2.0
/**
 * The segments of a log, with their files and sparse indexes. Start reading at {@code Segments};
 * {@code docs/storage-format.md} describes the formats.
 *
 * <p>Only the shard thread may use these classes. A {@link io.tailrace.log.disk.SharedFile} from here may be passed to
 * other threads.
 */
@NullMarked
package io.tailrace.log.segment;

import org.jspecify.annotations.NullMarked;
