// SPDX-License-Identifier: Apache-2.0
/**
 * The write-ahead journal, of which each shard has one per log directory. It makes small appends to any number of
 * partitions durable with one write and one sync. Start reading at {@code Journal}; decision record 0003 has the
 * reasons.
 *
 * <p>Thread contract: all calls come from the shard thread; tasks in a ticket run on the sync thread.
 */
@NullMarked
package io.tailrace.log.journal;

import org.jspecify.annotations.NullMarked;
