// SPDX-License-Identifier: Apache-2.0
/**
 * Hosts the transaction coordinator. A {@link io.tailrace.broker.transaction.TransactionShard} for each log shard runs
 * the machines of the {@code __transaction_state} partitions that this node leads, and writes markers to partitions on
 * all nodes. API handlers use {@link io.tailrace.broker.transaction.TransactionCoordinators}.
 */
@NullMarked
package io.tailrace.broker.transaction;

import org.jspecify.annotations.NullMarked;
