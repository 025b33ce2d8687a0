// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.produce;

import io.tailrace.client.internal.net.Brokers;
import io.tailrace.client.internal.produce.PartitionQueue.Identity;
import io.vertx.core.Future;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the producer id for writes outside of transactions. It gets a new id whenever the brokers may have lost the
 * sequence numbers. It runs only on the client's context.
 */
public final class Idempotence implements IdentitySource {

    public static final int INIT_PRODUCER_ID_VERSION = 4;

    private final Brokers brokers;
    private @Nullable Future<Identity> identity;

    public Idempotence(Brokers brokers) {
        this.brokers = brokers;
    }

    @Override
    public Future<Identity> of(TopicPartition partition) {
        if (identity == null || identity.failed()) {
            identity = brokers.withRetries(() -> brokers.any()
                    .compose(connection -> connection.<InitProducerIdResponseData>ask(
                            new InitProducerIdRequestData()
                                    .setTransactionalId(null)
                                    .setTransactionTimeoutMs(Integer.MAX_VALUE),
                            INIT_PRODUCER_ID_VERSION))
                    .compose(Idempotence::identity));
        }
        return identity;
    }

    static Future<Identity> identity(InitProducerIdResponseData response) {
        return response.errorCode() == Errors.NONE.code()
                ? Future.succeededFuture(new Identity(response.producerId(), response.producerEpoch()))
                : Future.failedFuture(Errors.forCode(response.errorCode()).exception());
    }

    @Override
    public void renounce(Throwable cause) {
        identity = null;
    }
}
