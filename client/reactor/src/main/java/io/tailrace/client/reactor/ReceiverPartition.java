// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.reactor;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.Start;
import io.tailrace.client.Steering;
import java.time.Instant;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A partition that is assigned to a stream of a {@link KafkaReceiver}. Seeks are asynchronous, so records from the old
 * position may still arrive.
 */
public final class ReceiverPartition {

    private static final Logger log = LoggerFactory.getLogger(ReceiverPartition.class);

    private final TopicPartition partition;
    private final Steering steering;

    ReceiverPartition(TopicPartition partition, Steering steering) {
        this.partition = partition;
        this.steering = steering;
    }

    public TopicPartition topicPartition() {
        return partition;
    }

    public void seekToBeginning() {
        run(steering.seek(partition, Start.earliest()));
    }

    public void seekToEnd() {
        run(steering.seek(partition, Start.latest()));
    }

    public void seek(long offset) {
        run(steering.seek(partition, offset));
    }

    /** Seeks to the first record with this timestamp or a later one. */
    public void seekToTimestamp(long timestamp) {
        run(steering.seek(partition, Start.at(Instant.ofEpochMilli(timestamp))));
    }

    public void pause() {
        run(steering.pause(partition));
    }

    public void resume() {
        run(steering.resume(partition));
    }

    private void run(Uni<Void> change) {
        change.subscribe().with(done -> {}, failure -> log.warn("cannot seek, pause or resume {}", partition, failure));
    }

    @Override
    public String toString() {
        return partition.toString();
    }
}
