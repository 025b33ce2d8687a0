// SPDX-License-Identifier: Apache-2.0
/**
 * Loads a log from its files: what a start must read, trust, repair or reject. Start reading at {@code LogLoader}.
 *
 * <p>Thread contract: the shard thread, except for {@code DurableFile}, which any thread may use.
 */
@NullMarked
package io.tailrace.log.recovery;

import org.jspecify.annotations.NullMarked;
