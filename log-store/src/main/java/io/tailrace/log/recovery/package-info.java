// SPDX-License-Identifier: Apache-2.0
/**
 * Loads a log from its files, and decides which data to trust, to repair or to report as corrupt. Start reading at
 * {@code LogLoader}.
 *
 * <p>Thread contract: the shard thread, except for {@code DurableFile}, which any thread may use.
 */
@NullMarked
package io.tailrace.log.recovery;

import org.jspecify.annotations.NullMarked;
