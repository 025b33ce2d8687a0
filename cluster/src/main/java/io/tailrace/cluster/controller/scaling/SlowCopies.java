// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller.scaling;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.NodeLoad;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/** Detects replica moves that cannot finish, because producers write faster than the new replica copies. */
public final class SlowCopies {

    /** A replica that is being moved is reported as too slow if its lag has not shrunk for this long. */
    static final long STALL_TIMEOUT_MS = 120_000;

    /** The smallest lag in bytes that a moving replica has had so far, and the time at which it reached that lag. */
    private record Lag(long bytes, long sinceMs) {}

    private final NodeLoads loads;

    /**
     * The smallest lag so far of each replica that is being moved, by destination node and then by topic id and
     * partition.
     */
    private final Map<Integer, Map<Map.Entry<Uuid, Integer>, Lag>> lags = new HashMap<>();

    private final Map<Integer, List<TopicPartition>> slow = new HashMap<>();

    public SlowCopies(NodeLoads loads) {
        this.loads = loads;
    }

    public void forget(int node) {
        lags.remove(node);
        slow.remove(node);
    }

    /** Returns the number of replica moves, on all nodes, that copy more slowly than producers write. */
    public int count() {
        return slow.values().stream().mapToInt(List::size).sum();
    }

    /**
     * Updates the lag of the replicas that are moving to a node from its report. Returns the partitions whose copy is
     * not catching up with the producers.
     */
    public List<TopicPartition> of(int node, NodeLoad load, ClusterImage image, long nowMs) {
        if (load.copying().isEmpty()) {
            forget(node);
            return List.of();
        }
        Map<Map.Entry<Uuid, Integer>, Lag> before = lags.getOrDefault(node, Map.of());
        Map<Map.Entry<Uuid, Integer>, Lag> after = new HashMap<>();
        List<TopicPartition> found = new ArrayList<>();
        for (NodeLoad.Replica copy : load.copying()) {
            Map.Entry<Uuid, Integer> key = Map.entry(copy.topicId(), copy.partition());
            long missing = loads.bytes(copy.topicId(), copy.partition()) - copy.bytes();
            Lag last = before.get(key);
            Lag now = last == null || missing < last.bytes() ? new Lag(missing, nowMs) : last;
            after.put(key, now);
            if (nowMs - now.sinceMs() >= STALL_TIMEOUT_MS
                    && loads.bytesInPerSecond(copy.topicId(), copy.partition()) > 0) {
                image.topic(copy.topicId())
                        .ifPresent(topic -> found.add(new TopicPartition(topic.name(), copy.partition())));
            }
        }
        lags.put(node, after);
        slow.put(node, found);
        return found;
    }
}
