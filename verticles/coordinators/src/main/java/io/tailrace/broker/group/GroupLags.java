// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.group;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.ShardSplit;
import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.ListOffsets;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.group.AdminRequest;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.PartitionImage;
import io.vertx.core.Future;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

/**
 * Computes the lag of groups on demand, such as for a scrape of the metrics. It compares the offsets of this node's
 * coordinators with the ends of the partitions that this node leads. Other partitions are omitted. Thread-safe.
 */
public final class GroupLags {

    private final GroupCoordinators groups;
    private final Bus bus;
    private final MetadataView metadata;
    private final int nodeId;

    public GroupLags(GroupCoordinators groups, Bus bus, MetadataView metadata, int nodeId) {
        this.groups = groups;
        this.bus = bus;
        this.metadata = metadata;
        this.nodeId = nodeId;
    }

    /** @param records the distance from the committed offset to the high watermark; never negative */
    public record Lag(String groupId, TopicPartition partition, long committedOffset, long records) {}

    /**
     * @param largest the largest lags, in no order
     * @param omitted the number of smaller lags
     * @param groups the number of groups that have a lag
     */
    public record Sample(List<Lag> largest, long omitted, long groups) {}

    /**
     * Takes a sample. It queries one coordinator at a time, so that only a small part of all offsets is copied at once.
     * Never fails; unavailable partitions are omitted.
     */
    public Future<Sample> sample(int maxLags) {
        Tally tally = new Tally(maxLags);
        Future<?> done = Future.succeededFuture();
        for (int partition : groups.ledPartitions()) {
            done = done.compose(before -> groups.ask(partition, new AdminRequest.ListPositions()))
                    .map(reply -> reply.map(
                            AdminRequest.Positions.class,
                            AdminRequest.Positions::positions,
                            error -> List.<AdminRequest.Position>of()))
                    .compose(positions -> findEnds(positions, tally.ends).andThen(found -> tally.add(positions)));
        }
        return done.map(all -> new Sample(List.copyOf(tally.largest), tally.lags - tally.largest.size(), tally.groups));
    }

    /**
     * Looks up the high watermarks of the positions' partitions, and adds them to {@code ends} if they are not there
     * yet.
     */
    private Future<?> findEnds(List<AdminRequest.Position> positions, Map<TopicPartition, Long> ends) {
        ClusterImage image = metadata.image();
        ShardSplit<ListOffsets.Part, TopicPartition> split = new ShardSplit<>(bus);
        positions.stream()
                .map(AdminRequest.Position::partition)
                .filter(partition -> !ends.containsKey(partition))
                .distinct()
                .forEach(partition -> {
                    int leader = image.partition(partition.topic(), partition.partition())
                            .map(PartitionImage::leader)
                            .orElse(PartitionImage.NO_LEADER);
                    image.topic(partition.topic())
                            .filter(topic -> leader == nodeId)
                            .ifPresent(topic -> {
                                PartitionKey key = PartitionKey.of(topic, partition.partition());
                                split.add(key, new ListOffsets.Part(key, -1, -1), partition);
                            });
                });
        return split.ask(
                parts -> new ListOffsets(Isolation.READ_UNCOMMITTED, parts),
                ListOffsets.Reply::results,
                (partition, result) -> {
                    if (result.error() == Errors.NONE) {
                        ends.put(partition, result.offset());
                    }
                },
                (partition, error) -> {});
    }

    /** Accumulates a sample. */
    private static final class Tally {
        private final int maxLags;
        private final Map<TopicPartition, Long> ends = new HashMap<>();
        private final PriorityQueue<Lag> largest = new PriorityQueue<>(Comparator.comparingLong(Lag::records));
        private long lags;
        private long groups;

        Tally(int maxLags) {
            this.maxLags = maxLags;
        }

        /** @param positions the positions of one coordinator, sorted by group */
        void add(List<AdminRequest.Position> positions) {
            String lastGroupId = null;
            for (AdminRequest.Position position : positions) {
                Long end = ends.get(position.partition());
                if (end == null) {
                    continue;
                }
                lags++;
                groups += position.groupId().equals(lastGroupId) ? 0 : 1;
                lastGroupId = position.groupId();
                long records = Math.max(0, end - position.offset());
                if (largest.size() == maxLags && records > largest.element().records()) {
                    largest.remove();
                }
                if (largest.size() < maxLags) {
                    largest.add(new Lag(position.groupId(), position.partition(), position.offset(), records));
                }
            }
        }
    }
}
