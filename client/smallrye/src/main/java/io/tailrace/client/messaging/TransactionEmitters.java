// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.messaging;

import io.smallrye.reactive.messaging.EmitterConfiguration;
import io.smallrye.reactive.messaging.EmitterFactory;
import io.smallrye.reactive.messaging.MessagePublisherProvider;
import io.smallrye.reactive.messaging.annotations.EmitterFactoryFor;
import io.smallrye.reactive.messaging.kafka.transactions.KafkaTransactions;
import io.smallrye.reactive.messaging.kafka.transactions.KafkaTransactionsFactory;
import jakarta.annotation.Priority;
import jakarta.enterprise.context.Dependent;
import jakarta.enterprise.inject.Alternative;
import jakarta.enterprise.inject.Any;
import jakarta.enterprise.inject.Instance;
import jakarta.inject.Inject;
import org.eclipse.microprofile.reactive.messaging.spi.Connector;

/**
 * Creates the {@link KafkaTransactions} that applications inject. The framework allows one factory for this type, so this one replaces
 * SmallRye's, and passes the channels of other connectors on to it.
 */
@Dependent
@Alternative
@Priority(1)
@EmitterFactoryFor(KafkaTransactions.class)
class TransactionEmitters implements EmitterFactory<MessagePublisherProvider<Object>> {

    private final TailraceConnector connector;
    private final Instance<KafkaTransactionsFactory> original;

    @Inject
    TransactionEmitters(
            @Connector(TailraceConnector.NAME) TailraceConnector connector,
            @Any Instance<KafkaTransactionsFactory> original) {
        this.connector = connector;
        this.original = original;
    }

    @Override
    @SuppressWarnings("unchecked") // the framework does not know the type of the payloads either
    public MessagePublisherProvider<Object> createEmitter(EmitterConfiguration channel, long bufferSize) {
        Object emitter = connector.hasOutgoing(channel.name())
                ? connector.transactions(channel.name())
                : ((EmitterFactory<?>) (Object) original.get()).createEmitter(channel, bufferSize);
        return (MessagePublisherProvider<Object>) emitter;
    }
}
