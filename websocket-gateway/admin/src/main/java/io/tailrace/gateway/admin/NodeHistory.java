// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.admin;

import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Remembers since when each offline node has been away, and which disks it had. All event loops share it; it is thread-safe. */
public final class NodeHistory {

    private final LongSupplier clock;
    private final Set<Integer> served = new HashSet<>();
    private final Map<Integer, Long> awaySinceMs = new HashMap<>();
    private final Map<Integer, PartitionStats.Node> disks = new HashMap<>();

    NodeHistory(LongSupplier clock) {
        this.clock = clock;
    }

    /** Creates a history that updates itself whenever the cluster's metadata changes. */
    public static NodeHistory of(MetadataView metadata) {
        NodeHistory history = new NodeHistory(System::currentTimeMillis);
        metadata.onChange(history::apply);
        history.apply(metadata.image());
        return history;
    }

    synchronized void apply(ClusterImage image) {
        Set<Integer> registered = image.brokers().keySet();
        served.retainAll(registered);
        awaySinceMs.keySet().retainAll(registered);
        disks.keySet().retainAll(registered);
        for (BrokerImage broker : image.brokers().values()) {
            if (!broker.fenced()) {
                served.add(broker.id());
                awaySinceMs.remove(broker.id());
            } else if (served.contains(broker.id())) {
                awaySinceMs.putIfAbsent(broker.id(), clock.getAsLong());
            }
        }
    }

    /** Returns when a node went offline; empty if it is online, or was offline before this node started. */
    synchronized OptionalLong awaySince(int node) {
        Long since = awaySinceMs.get(node);
        return since == null ? OptionalLong.empty() : OptionalLong.of(since);
    }

    synchronized void remember(Map<Integer, PartitionStats.Node> nodes) {
        disks.putAll(nodes);
    }

    /** Returns the disks that a node last reported. */
    synchronized PartitionStats.@Nullable Node last(int node) {
        return disks.get(node);
    }
}
