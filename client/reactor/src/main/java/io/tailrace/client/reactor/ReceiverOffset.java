// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.reactor;

import org.apache.kafka.common.TopicPartition;
import reactor.core.publisher.Mono;

/** The position of a received record, and the methods that acknowledge it. */
public interface ReceiverOffset {

    TopicPartition topicPartition();

    long offset();

    /**
     * Marks the record as processed, in any order and from any thread. About once a second, the receiver commits up to
     * the first unacknowledged record.
     */
    void acknowledge();

    /**
     * Acknowledges the record and commits at once.
     *
     * @return completes when the coordinator has stored the offset. Fails with a {@link
     *     org.apache.kafka.clients.consumer.CommitFailedException} if the partition has moved to another receiver,
     *     which gets the record again
     */
    Mono<Void> commit();
}
