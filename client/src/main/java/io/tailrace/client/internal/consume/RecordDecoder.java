// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.internal.records.RawRecord;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;

/** Turns raw records into the records of a consumer, and skips or fails on unreadable ones. */
public sealed interface RecordDecoder<K, V> permits TypedRecords, AsyncRecords {

    /** Returns a decoder that passes the failures of unreadable records to the callback, and skips these records. */
    RecordDecoder<K, V> skipping(Consumer<? super KafkaException> onSkip);

    /** Reports the failure and returns true if this decoder skips unreadable records. */
    boolean skips(KafkaException unreadable);

    /**
     * Decodes a record when subscribed. The item is null if the record is skipped. Fails with a {@link
     * org.apache.kafka.common.errors.RecordDeserializationException} or an {@link AsyncRecords.UnavailableException}.
     */
    Uni<ConsumerRecord<K, V>> decode(RawRecord record);

    /** Like {@link #decode}, for several records in their order. The list lacks the skipped ones. */
    Uni<List<ConsumerRecord<K, V>>> decodeAll(List<RawRecord> records);
}
