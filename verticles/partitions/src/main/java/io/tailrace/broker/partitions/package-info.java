// SPDX-License-Identifier: Apache-2.0
/**
 * Hosts the partition logs, with one {@code Shard} per thread. Start reading there.
 *
 * <p><b>Turns.</b> A shard works in turns: it handles the waiting requests, then writes their batches together and
 * sends the replies.
 *
 * <p><b>Threads.</b> A shard's state is confined to its thread. The exceptions are a {@code SyncTicket}, which the sync
 * thread runs, and the contents of replies. Classes are not thread-safe unless they say so.
 */
@NullMarked
package io.tailrace.broker.partitions;

import org.jspecify.annotations.NullMarked;
