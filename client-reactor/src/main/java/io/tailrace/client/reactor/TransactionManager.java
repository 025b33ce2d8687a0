// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.reactor;

import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * Runs the transactions of a {@link KafkaSender}, one after the other. Records sent between {@link #begin} and {@link #commit}
 * become visible together or not at all. The offsets that {@link KafkaReceiver#receiveExactlyOnce} has read are committed with
 * them.
 */
public interface TransactionManager {

    /** Waits until the one before has ended. Each is to be ended; one that takes too long is aborted, and its commit fails. */
    <T> Mono<T> begin();

    /**
     * Commits offsets as part of the open transaction. {@link KafkaReceiver#receiveExactlyOnce} does so by itself.
     *
     * @param offsets of the next record of each partition
     * @param group of a receiver of this program, or one without members
     */
    <T> Mono<T> sendOffsets(Map<TopicPartition, OffsetAndMetadata> offsets, String group);

    /** As {@link #sendOffsets(Map, String)}, for a member of the group that another client has. */
    <T> Mono<T> sendOffsets(Map<TopicPartition, OffsetAndMetadata> offsets, ConsumerGroupMetadata member);

    /** If it fails nothing of the transaction counts. */
    <T> Mono<T> commit();

    /** Does nothing if no transaction is open, such as after a commit that has failed. */
    <T> Mono<T> abort();

    /** There is none to change to: call from wherever you are. */
    default Scheduler scheduler() {
        return Schedulers.immediate();
    }
}
