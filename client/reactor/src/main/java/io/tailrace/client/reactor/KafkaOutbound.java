// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.reactor;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A chain of streams that a {@link KafkaSender} writes in sequence. Nothing happens until the chain or {@link #then()}
 * is subscribed.
 */
public final class KafkaOutbound<K, V> implements Publisher<Void> {

    private final KafkaSender<K, V> sender;
    private final Mono<Void> written;

    KafkaOutbound(KafkaSender<K, V> sender, Mono<Void> written) {
        this.sender = sender;
        this.written = written;
    }

    public KafkaOutbound<K, V> send(Publisher<? extends ProducerRecord<K, V>> records) {
        return then(sender.send(anonymous(records)).then());
    }

    /** Appends streams to the chain, each in its own transaction. */
    public KafkaOutbound<K, V> sendTransactionally(
            Publisher<? extends Publisher<? extends ProducerRecord<K, V>>> batches) {
        return then(sender.sendTransactionally(Flux.from(batches).map(KafkaOutbound::anonymous))
                .concatMap(results -> results)
                .then());
    }

    private static <K, V> Flux<SenderRecord<K, V, Void>> anonymous(Publisher<? extends ProducerRecord<K, V>> records) {
        return Flux.from(records).map(record -> SenderRecord.create(record, null));
    }

    /** Appends other work, which starts when all earlier records are written. */
    public KafkaOutbound<K, V> then(Publisher<Void> next) {
        return new KafkaOutbound<>(sender, written.thenMany(next).then());
    }

    /** Returns a {@code Mono} that completes when the whole chain has finished. */
    public Mono<Void> then() {
        return written;
    }

    @Override
    public void subscribe(Subscriber<? super Void> subscriber) {
        written.subscribe(subscriber);
    }
}
