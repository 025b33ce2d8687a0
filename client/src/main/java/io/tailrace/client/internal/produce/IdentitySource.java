// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.produce;

import io.tailrace.client.internal.produce.PartitionQueue.Identity;
import io.vertx.core.Future;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Supplies the producer id and epoch of a {@link Writer}. It runs only on the client's context. */
public interface IdentitySource {

    /**
     * Returns the producer id and epoch for a partition. Called before its first batch, and again after
     * {@link #renounce}.
     */
    Future<Identity> of(TopicPartition partition);

    /** Discards the producer id and epoch, because the brokers may have lost their sequence numbers. */
    void renounce(Throwable cause);

    /** Returns the transactional id, or null for a writer outside of transactions. */
    default @Nullable String transactionalId() {
        return null;
    }
}
