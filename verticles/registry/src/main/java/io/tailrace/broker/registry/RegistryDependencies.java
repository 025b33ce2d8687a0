// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.registry;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.BusException;
import io.tailrace.broker.group.CoordinatorTopics;
import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.ListOffsets;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.log.LogShards;
import io.tailrace.schemas.registry.RegistryRecord;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Optional;

/**
 * What the registry needs of its node.
 *
 * @param bus reaches the shards of this node
 * @param logs reaches a leader on any node, and ignores leader epochs
 * @param topics creates {@code _schemas}
 */
public record RegistryDependencies(
        Vertx vertx, int nodeId, MetadataView metadata, Bus bus, LogShards logs, CoordinatorTopics topics) {

    Optional<TopicImage> topic() {
        return metadata.image().topic(RegistryRecord.TOPIC);
    }

    /** Returns the only partition of {@code _schemas}, or empty if the topic does not exist. */
    Optional<PartitionImage> partition() {
        return topic().map(topic -> topic.partitions().getFirst());
    }

    /** Returns the leader epoch of {@code _schemas}, or -1 if the topic does not exist. */
    int leaderEpoch() {
        return partition().map(PartitionImage::leaderEpoch).orElse(-1);
    }

    /** Asks the leader, on any node, for a committed offset by one of Kafka's special timestamps. */
    Future<ListOffsets.Result> offset(PartitionKey partition, long timestamp) {
        ListOffsets.Part part = new ListOffsets.Part(partition, -1, timestamp);
        return logs.ask(partition, new ListOffsets(Isolation.READ_COMMITTED, List.of(part)))
                .map(reply -> reply.results().getFirst())
                .otherwise(failure -> ListOffsets.Result.refused(BusException.errorOf(failure)));
    }
}
