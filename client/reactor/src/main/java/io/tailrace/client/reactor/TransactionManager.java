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

    /**
     * Begins a transaction after the previous one has ended. Every transaction must be committed or aborted. One that
     * times out is aborted, and its commit fails.
     */
    <T> Mono<T> begin();

    /**
     * Commits offsets as part of the open transaction. {@link KafkaReceiver#receiveExactlyOnce} does this
     * automatically.
     *
     * @param offsets the offset of the next record to read in each partition
     * @param group the group of a receiver in this JVM, or a group without members
     */
    <T> Mono<T> sendOffsets(Map<TopicPartition, OffsetAndMetadata> offsets, String group);

    /** Like {@link #sendOffsets(Map, String)}, for a group member of another client. */
    <T> Mono<T> sendOffsets(Map<TopicPartition, OffsetAndMetadata> offsets, ConsumerGroupMetadata member);

    /** Commits the open transaction. If the commit fails, the client aborts the transaction. */
    <T> Mono<T> commit();

    /** Aborts the open transaction. Does nothing if there is none, for example after a failed commit. */
    <T> Mono<T> abort();

    /** Returns the immediate scheduler, because transactions need no particular thread. */
    default Scheduler scheduler() {
        return Schedulers.immediate();
    }
}
