// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.reactor;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/** A record with correlation metadata, by which the application matches it to its {@link SenderResult}. */
public final class SenderRecord<K, V, T> extends ProducerRecord<K, V> {

    private final @Nullable T correlationMetadata;

    private SenderRecord(ProducerRecord<K, V> record, @Nullable T correlationMetadata) {
        super(record.topic(), record.partition(), record.timestamp(), record.key(), record.value(), record.headers());
        this.correlationMetadata = correlationMetadata;
    }

    public static <K, V, T> SenderRecord<K, V, T> create(ProducerRecord<K, V> record, @Nullable T correlationMetadata) {
        return new SenderRecord<>(record, correlationMetadata);
    }

    public static <K, V, T> SenderRecord<K, V, T> create(
            String topic,
            @Nullable Integer partition,
            @Nullable Long timestamp,
            @Nullable K key,
            @Nullable V value,
            @Nullable T correlationMetadata) {
        return create(new ProducerRecord<>(topic, partition, timestamp, key, value), correlationMetadata);
    }

    public @Nullable T correlationMetadata() {
        return correlationMetadata;
    }
}
