// SPDX-License-Identifier: Apache-2.0
/**
 * The journal: one file per shard and log directory. It makes the small appends of a turn durable with one write and one sync,
 * for any number of partitions. Start reading at {@code Journal}; decision record 0003 has the reasons.
 *
 * <p>Thread contract: the shard's thread, but for the work in a ticket, which is the sync thread's.
 */
@NullMarked
package io.tailrace.log.journal;

import org.jspecify.annotations.NullMarked;
