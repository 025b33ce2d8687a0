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

/** Finds copies that do not catch up: producers write faster than the node copies. */
public final class SlowCopies {

    /** A copy counts as slow if its lag has not shrunk for this long. */
    static final long STALL_TIMEOUT_MS = 120_000;

    /** The smallest lag of a copy so far, and when it was reached. */
    private record Distance(long bytes, long sinceMs) {}

    private final NodeLoads loads;

    /** The lag of each copy, by node and then by topic id and partition. */
    private final Map<Integer, Map<Map.Entry<Uuid, Integer>, Distance>> distances = new HashMap<>();

    private final Map<Integer, List<TopicPartition>> slow = new HashMap<>();

    public SlowCopies(NodeLoads loads) {
        this.loads = loads;
    }

    public void forget(int node) {
        distances.remove(node);
        slow.remove(node);
    }

    /** Returns the number of slow copies on all nodes. */
    public int count() {
        return slow.values().stream().mapToInt(List::size).sum();
    }

    /** Returns the slow copies of a node that has reported its load. */
    public List<TopicPartition> of(int node, NodeLoad load, ClusterImage image, long nowMs) {
        if (load.copying().isEmpty()) {
            forget(node);
            return List.of();
        }
        Map<Map.Entry<Uuid, Integer>, Distance> before = distances.getOrDefault(node, Map.of());
        Map<Map.Entry<Uuid, Integer>, Distance> after = new HashMap<>();
        List<TopicPartition> found = new ArrayList<>();
        for (NodeLoad.Replica copy : load.copying()) {
            Map.Entry<Uuid, Integer> key = Map.entry(copy.topicId(), copy.partition());
            long missing = loads.bytes(copy.topicId(), copy.partition()) - copy.bytes();
            Distance last = before.get(key);
            Distance now = last == null || missing < last.bytes() ? new Distance(missing, nowMs) : last;
            after.put(key, now);
            if (nowMs - now.sinceMs() >= STALL_TIMEOUT_MS
                    && loads.bytesInPerSecond(copy.topicId(), copy.partition()) > 0) {
                image.topic(copy.topicId())
                        .ifPresent(topic -> found.add(new TopicPartition(topic.name(), copy.partition())));
            }
        }
        distances.put(node, after);
        slow.put(node, found);
        return found;
    }
}
