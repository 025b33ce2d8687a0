// SPDX-License-Identifier: Apache-2.0
/**
 * The journal: one file per shard and log directory. It makes the small appends of a turn durable with one write and
 * one sync, for any number of partitions. Start reading at {@code Journal}; decision record 0003 has the reasons.
 *
 * <p>Thread contract: all calls come from the shard thread; tasks in a ticket run on the sync thread.
 */
@NullMarked
package io.tailrace.log.journal;

import org.jspecify.annotations.NullMarked;
