// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.store;

import io.tailrace.cluster.bus.PartitionKey;
import java.util.concurrent.CompletionStage;

/** The stores of this node's replicas. Each follows the committed records of its own log. Thread-safe. */
public interface ReplicaStores {

    /**
     * Returns the current state of a store, which the caller must close. Call it on a worker. A store that is built again
     * returns to offset 0, so check {@link StoreSnapshot#offset}.
     *
     * @throws SortedStoreException unless the store is known to match the log in the current leader epoch
     */
    StoreSnapshot snapshot(PartitionKey partition);

    /**
     * Completes, on any thread, with true when the store has applied the records below the offset, or with false after
     * the timeout. It never fails. The caller bounds the number of its waits.
     */
    CompletionStage<Boolean> whenApplied(PartitionKey partition, long offset, long timeoutMs);
}
