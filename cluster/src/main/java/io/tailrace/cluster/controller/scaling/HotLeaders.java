// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller.scaling;

import io.tailrace.cluster.controller.ControllerConfig;
import io.tailrace.cluster.controller.Draft;
import io.tailrace.cluster.controller.InternalTopic;
import io.tailrace.cluster.controller.NodeMoves;
import io.tailrace.cluster.controller.ReassignmentChanges;
import io.tailrace.cluster.metadata.LeaderRacks;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/**
 * Moves leaders away from nodes that receive much more producer traffic than others. Another in-sync replica becomes
 * the leader and the preferred replica, so no data is copied.
 *
 * <p>A partition's leader is moved at most once an hour, unless the controller changes. Coordinator topics are never
 * moved, because their groups would have to find the new coordinator. A leader stays in the best of its topic's
 * {@link LeaderRacks}.
 */
public final class HotLeaders {

    /** The fraction by which a node's traffic may exceed the average. */
    private static final double MAX_EXCESS_RATIO = 0.1;

    /** A node's leaders are moved only if its producer traffic exceeds the cluster's average by at least this much. */
    private static final long MIN_EXCESS_BYTES_PER_SECOND = 1 << 20;

    private static final int MAX_MOVES_PER_ROUND = 10;

    static final long COOLDOWN_MS = 3_600_000;

    private record Led(TopicImage topic, PartitionImage partition, long bytesPerSecond, LeaderRacks racks) {

        TopicPartition name() {
            return new TopicPartition(topic.name(), partition.index());
        }
    }

    private record Move(Led led, int to, long hottestAfter) {}

    private final NodeLoads loads;
    private final NodeMoves leaderships;
    private final Set<String> coordinators;
    private final Map<TopicPartition, Long> movedMs = new HashMap<>();

    public HotLeaders(ControllerConfig config, NodeLoads loads, NodeMoves leaderships) {
        this.leaderships = leaderships;
        this.loads = loads;
        this.coordinators =
                config.internalTopics().stream().map(InternalTopic::name).collect(Collectors.toSet());
    }

    /**
     * Moves leaders away from the nodes with too much traffic.
     *
     * @param nodes the nodes that may lead
     */
    public void balance(List<Integer> nodes, long nowMs, Draft draft) {
        movedMs.values().removeIf(whenMs -> nowMs - whenMs >= COOLDOWN_MS);
        if (nodes.size() < 2 || loads.areAwaited(draft.image())) {
            return;
        }
        Map<Integer, Long> received = new HashMap<>();
        Map<Integer, List<Led>> led = new HashMap<>();
        nodes.forEach(node -> received.put(node, 0L));
        List<TopicImage> busy = loads.busy().stream()
                .flatMap(it -> draft.image().topic(it).stream())
                .toList();
        for (TopicImage topic : busy) {
            LeaderRacks racks = LeaderRacks.of(topic.configs(), draft.image());
            for (PartitionImage partition : topic.partitions()) {
                long bytes = loads.bytesInPerSecond(topic.id(), partition.index());
                // The preferred elections of this round have only begun.
                int leader = partition.handingOver() ? partition.replicas().getFirst() : partition.leader();
                if (bytes > 0 && received.containsKey(leader)) {
                    received.merge(leader, bytes, Long::sum);
                    led.computeIfAbsent(leader, node -> new ArrayList<>()).add(new Led(topic, partition, bytes, racks));
                }
            }
        }
        double average =
                received.values().stream().mapToLong(it -> it).average().orElse(0);
        double maxBytesPerSecond = average + Math.max(MIN_EXCESS_BYTES_PER_SECOND, average * MAX_EXCESS_RATIO);
        Set<Integer> done = new HashSet<>();
        for (int moves = 0; moves < MAX_MOVES_PER_ROUND; ) {
            Optional<Integer> hottest = received.keySet().stream()
                    .filter(node -> !done.contains(node) && received.getOrDefault(node, 0L) > maxBytesPerSecond)
                    .max(Comparator.comparing(node -> received.getOrDefault(node, 0L)));
            if (hottest.isEmpty()) {
                return;
            }
            int from = hottest.get();
            List<Led> leaders = led.getOrDefault(from, List.of());
            Optional<Move> best = leaders.stream()
                    .filter(this::isFree)
                    .flatMap(it -> it.partition().isr().stream()
                            .filter(to -> to != from
                                    && received.containsKey(to)
                                    && it.racks().isBest(to, it.partition().replicas()))
                            .map(to -> move(it, from, to, received)))
                    .min(Comparator.comparingLong(Move::hottestAfter));
            if (best.isPresent() && best.get().hottestAfter() < received.getOrDefault(from, 0L)) {
                Led moved = best.get().led();
                leaderships.prefer(best.get().to(), moved.topic(), moved.partition(), draft);
                movedMs.put(moved.name(), nowMs);
                leaders.remove(moved);
                received.merge(from, -moved.bytesPerSecond(), Long::sum);
                received.merge(best.get().to(), moved.bytesPerSecond(), Long::sum);
                moves++;
            } else {
                done.add(from);
            }
        }
    }

    private boolean isFree(Led led) {
        return !ReassignmentChanges.isOngoing(led.partition())
                && !led.partition().handingOver()
                && !coordinators.contains(led.topic().name())
                && !movedMs.containsKey(led.name());
    }

    private static Move move(Led led, int from, int to, Map<Integer, Long> received) {
        long left = received.getOrDefault(from, 0L) - led.bytesPerSecond();
        long there = received.getOrDefault(to, 0L) + led.bytesPerSecond();
        return new Move(led, to, Math.max(left, there));
    }
}
