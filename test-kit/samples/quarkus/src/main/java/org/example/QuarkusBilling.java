// SPDX-License-Identifier: Apache-2.0
package org.example;

import io.smallrye.common.annotation.Identifier;
import io.smallrye.mutiny.Uni;
import io.smallrye.reactive.messaging.kafka.DeserializationFailureHandler;
import io.smallrye.reactive.messaging.kafka.transactions.KafkaTransactions;
import jakarta.enterprise.context.ApplicationScoped;
import java.util.List;
import org.apache.kafka.common.header.Headers;
import org.eclipse.microprofile.reactive.messaging.Channel;
import org.eclipse.microprofile.reactive.messaging.Incoming;
import org.eclipse.microprofile.reactive.messaging.Message;

/** Batches, transactions and a failure handler, as in client/smallrye/README.md. */
@ApplicationScoped
public class QuarkusBilling {

    @Channel("bills")
    KafkaTransactions<String> bills;

    @Incoming("amounts")
    Uni<Void> bill(Message<List<Long>> amounts) {
        return bills.withTransactionAndAck(amounts, emitter -> {
            amounts.getPayload().forEach(cents -> emitter.send(cents + " cents"));
            return Uni.createFrom().voidItem();
        });
    }

    /** Reads an amount that is not a number as 0. */
    @ApplicationScoped
    @Identifier("zero")
    static class Zero implements DeserializationFailureHandler<Long> {

        @Override
        public Long handleDeserializationFailure(
                String topic, boolean isKey, String deserializer, byte[] data, Exception cause, Headers headers) {
            return 0L;
        }
    }
}
