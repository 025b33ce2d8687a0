// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.messaging;

import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.eclipse.microprofile.reactive.messaging.Message;
import org.eclipse.microprofile.reactive.messaging.Metadata;
import org.jspecify.annotations.Nullable;

/** A record or a batch as a message. The payload of a tombstone is null. */
final class ReceivedMessage<T> implements Message<T> {

    private final @Nullable T payload;
    private final Metadata metadata;
    private final Receipt receipt;

    ReceivedMessage(@Nullable T payload, Object kafkaMetadata, Receipt receipt) {
        this.payload = payload;
        this.metadata = Metadata.of(kafkaMetadata, receipt);
        this.receipt = receipt;
    }

    @Override
    public @Nullable T getPayload() {
        return payload;
    }

    @Override
    public Metadata getMetadata() {
        return metadata;
    }

    @Override
    public Function<Metadata, CompletionStage<Void>> getAckWithMetadata() {
        return any -> receipt.ack();
    }

    @Override
    public BiFunction<Throwable, Metadata, CompletionStage<Void>> getNackWithMetadata() {
        return (cause, any) -> receipt.nack(cause);
    }
}
