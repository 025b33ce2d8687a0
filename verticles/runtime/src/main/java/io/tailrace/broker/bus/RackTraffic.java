// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.bus;

import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Counts the bytes that this node exchanges with other racks. Only one end of a transfer counts it, so the sum over all
 * nodes is the cluster's traffic. Nothing is counted unless both racks are known. Thread-safe.
 */
public final class RackTraffic {

    /** The reason for a transfer. */
    public enum Cause {
        REPLICATION,
        CONSUMER,
        PRODUCER,
        GATEWAY,
        RELAY;

        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private final String rack;
    private final Supplier<ClusterImage> image;
    private final LongAdder[] bytes =
            Stream.generate(LongAdder::new).limit(Cause.values().length).toArray(LongAdder[]::new);

    /** @param rack this node's rack, or empty */
    public RackTraffic(String rack, Supplier<ClusterImage> image) {
        this.rack = rack;
        this.image = image;
    }

    /** Returns an instance that counts nothing. */
    public static RackTraffic none() {
        return new RackTraffic("", () -> ClusterImage.empty(""));
    }

    /** Counts bytes that were sent to another node, or received from it. */
    public void countNode(Cause cause, int nodeId, long count) {
        BrokerImage node = rack.isEmpty() ? null : image.get().brokers().get(nodeId);
        if (node != null) {
            countRack(cause, node.rack().orElse(""), count);
        }
    }

    /** @param other the rack of the other end, or empty if it is unknown */
    public void countRack(Cause cause, String other, long count) {
        if (isOther(other)) {
            bytes[cause.ordinal()].add(count);
        }
    }

    /** Returns true if transfers to this rack are counted. */
    public boolean isOther(String other) {
        return !rack.isEmpty() && !other.isEmpty() && !rack.equals(other);
    }

    public long bytes(Cause cause) {
        return bytes[cause.ordinal()].sum();
    }

    /** Returns the bytes since the start by the label of their cause, or no entry if this node has no rack. */
    public Map<String, Long> totals() {
        Map<String, Long> totals = new LinkedHashMap<>();
        if (!rack.isEmpty()) {
            Stream.of(Cause.values()).forEach(cause -> totals.put(cause.label(), bytes(cause)));
        }
        return totals;
    }
}
