// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller.scaling;

import io.tailrace.cluster.controller.Draft;
import io.tailrace.cluster.controller.ReassignmentChanges;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.MetadataRecord.ConfigChanged;
import io.tailrace.protocol.Racks;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.zip.CRC32;

/**
 * Decides when the controller spreads the replicas of existing partitions over the racks: once for each layout of nodes
 * and racks, and again after it has itself crowded a rack. Doing it all the time would undo the placements of operators.
 *
 * <p>The cluster-wide setting {@value #KEY} holds a checksum of the layout for which that was done last. It is a
 * setting rather than a record type, so that earlier releases can still read the log.
 */
public final class RackSpread {

    public static final String KEY = "replica.rack.spread";

    /** The value with which an operator keeps existing replicas in their racks. */
    static final String OFF = "off";

    private RackSpread() {}

    /** Returns the racks of all registered nodes. */
    public static Racks racks(ClusterImage image) {
        Map<Integer, String> racks = new HashMap<>();
        image.brokers().forEach((id, broker) -> racks.put(id, broker.rack().orElse("")));
        return new Racks(racks);
    }

    /** Returns the number of partitions that have most replicas in one rack. Replicas that are being copied do not count. */
    public static long partitionsAtRisk(ClusterImage image) {
        Racks racks = racks(image);
        if (!racks.areUsed()) {
            return 0;
        }
        return image.topics().values().stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(it -> racks.areReplicasAtRisk(
                        ReassignmentChanges.isOngoing(it)
                                ? it.replicas().stream()
                                        .filter(node -> !it.addingReplicas().contains(node))
                                        .toList()
                                : it.replicas()))
                .count();
    }

    /** Returns true if the replicas have not been spread for the current layout. */
    static boolean isDue(ClusterImage image) {
        return newLayout(image).isPresent();
    }

    /** Records that the replicas stay where they are until the layout changes. */
    static void finish(Draft draft) {
        newLayout(draft.image())
                .ifPresent(layout -> draft.emitEach(
                        List.of(new ConfigChanged(ConfigTarget.brokerDefaults(), Map.of(KEY, layout), List.of()))));
    }

    /** Records that the replicas must be spread again for the same layout, unless an operator has turned that off. */
    static void repeat(Draft draft) {
        String stored = draft.image().configs(ConfigTarget.brokerDefaults()).get(KEY);
        if (stored != null && !stored.strip().equalsIgnoreCase(OFF)) {
            draft.emit(new ConfigChanged(ConfigTarget.brokerDefaults(), Map.of(), List.of(KEY)));
        }
    }

    /**
     * Returns the checksum of the layout if it differs from the stored one. Returns empty while a node has no rack,
     * because the racks are then probably being introduced one restart at a time.
     */
    private static Optional<String> newLayout(ClusterImage image) {
        Map<Integer, String> layout = new TreeMap<>();
        for (BrokerImage broker : image.brokers().values()) {
            if (ScalingNodes.isStaying(broker.id(), image)) {
                if (broker.rack().isEmpty()) {
                    return Optional.empty();
                }
                layout.put(broker.id(), broker.rack().get());
            }
        }
        String stored = image.configs(ConfigTarget.brokerDefaults()).getOrDefault(KEY, "");
        if (stored.strip().equalsIgnoreCase(OFF) || Set.copyOf(layout.values()).size() < 2) {
            return Optional.empty();
        }
        CRC32 checksum = new CRC32();
        checksum.update(layout.toString().getBytes(StandardCharsets.UTF_8));
        return Optional.of(Long.toHexString(checksum.getValue())).filter(it -> !it.equals(stored));
    }
}
