// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.reactor;

import io.tailrace.client.Delivery;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import reactor.core.publisher.Mono;

/** A received record. Unless it is acknowledged, the group delivers it again after a restart or a rebalance. */
public final class ReceiverRecord<K, V> extends ConsumerRecord<K, V> {

    private final ReceiverOffset offset;

    /** @param withAllBefore true if an acknowledgement also covers all earlier records of the partition */
    ReceiverRecord(Delivery<K, V> delivery, boolean withAllBefore) {
        this(delivery.record(), delivery, withAllBefore);
    }

    private ReceiverRecord(ConsumerRecord<K, V> record, Delivery<K, V> delivery, boolean withAllBefore) {
        this(record, new ReceiverOffset() {

            @Override
            public TopicPartition topicPartition() {
                return new TopicPartition(record.topic(), record.partition());
            }

            @Override
            public long offset() {
                return record.offset();
            }

            @Override
            public void acknowledge() {
                if (withAllBefore) {
                    delivery.acknowledgeUpToHere();
                } else {
                    delivery.acknowledge();
                }
            }

            @Override
            public Mono<Void> commit() {
                return Mono.defer(() -> {
                    if (withAllBefore) {
                        delivery.acknowledgeUpToHere();
                    }
                    return Monos.of(delivery.commit());
                });
            }
        });
    }

    /** Creates a record with any implementation of the offset, for tests of applications. */
    public ReceiverRecord(ConsumerRecord<K, V> record, ReceiverOffset offset) {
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
        this.offset = offset;
    }

    public ReceiverOffset receiverOffset() {
        return offset;
    }
}
