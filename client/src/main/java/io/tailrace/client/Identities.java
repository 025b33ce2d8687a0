// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.tailrace.client.PartitionQueue.Identity;
import io.vertx.core.Future;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Supplies the producer id and epoch of a {@link Writer}. It runs only on the client's context. */
interface Identities {

    /** Asked before the first batch for a partition, and again after {@link #renounce}. */
    Future<Identity> of(TopicPartition partition);

    /** Brokers have lost count of what came from the last identity, or may have. */
    void renounce(Throwable cause);

    /** What all transactions of this writer belong to; null if it writes outside of transactions. */
    default @Nullable String transactionalId() {
        return null;
    }
}
