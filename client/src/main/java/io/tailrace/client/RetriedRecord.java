// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import org.apache.kafka.clients.consumer.ConsumerRecord;

/** A record in its second or a later call. {@code ConsumerRecord} has no field for this count in kafka-clients 3.9. */
final class RetriedRecord<K, V> extends ConsumerRecord<K, V> {

    final int attempt;

    RetriedRecord(ConsumerRecord<K, V> record, int attempt) {
        super(
                record.topic(),
                record.partition(),
                record.offset(),
                record.timestamp(),
                record.timestampType(),
                record.serializedKeySize(),
                record.serializedValueSize(),
                record.key(),
                record.value(),
                record.headers(),
                record.leaderEpoch());
        this.attempt = attempt;
    }
}
