// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller.scaling;

import io.tailrace.cluster.controller.ReplicaIndex;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.protocol.Racks;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/**
 * The nodes of a cluster as {@link ReplicaMoves} sees them: which may take replicas, which must lose theirs, and how
 * many each has.
 *
 * <p>The broker setting {@value #KEY} holds a node's scaling state: joining, leaving or lost. It is a setting rather
 * than a new metadata record type, so that earlier releases can still read the log.
 */
public final class ScalingNodes {

    /**
     * The broker setting that holds a node's scaling state: joining, leaving or lost. It is unset for a node that
     * simply keeps its replicas.
     */
    public static final String KEY = "node.scaling";

    /** The setting of a node, or of all nodes: how fast a node copies replicas that move to it, in bytes per second; 0 for no limit. */
    public static final String RATE_KEY = "replica.move.max.bytes.per.second";

    /** The node is new and receives its share of the replicas. */
    public static final String JOINING = "joining";

    /** The node is about to be removed and loses all its replicas. */
    public static final String LEAVING = "leaving";

    /**
     * The scaling state of a node that has been down for longer than {@code node.replacement.ms}. Its replicas are
     * moved to other nodes.
     */
    static final String LOST = "lost";

    /**
     * The broker setting that marks a stateless node, which holds no replicas and may disappear at any time. The
     * controller sets it when such a node registers.
     */
    public static final String STATELESS = "node.stateless";

    /**
     * The name of a pseudo-feature by which a node without storage identifies itself: it registers with level 0 of this
     * feature. Nodes with storage omit it.
     */
    public static final String STORAGE = "node.storage";

    /** The value of the cluster-wide {@code node.scaling} setting that pauses all automatic replica moves. */
    static final String PAUSED = "paused";

    /** The maximum number of replicas that one node copies at a time. */
    public static final int MAX_CONCURRENT_COPIES = 10;

    private final Set<Integer> takers = new LinkedHashSet<>();
    private final List<Integer> joining = new ArrayList<>();
    private final Set<Integer> away = new HashSet<>();
    private final Set<Integer> leaving = new HashSet<>();
    private final Set<Integer> lost = new HashSet<>();
    private final Map<Integer, Integer> replicas = new HashMap<>();

    /**
     * By node, the number of further replicas that it may start to copy now; computed on demand. {@link #roomBytes}
     * holds the disk space that is left for them.
     */
    private final Map<Integer, Integer> room = new HashMap<>();

    private final Map<Integer, Long> roomBytes = new HashMap<>();
    private final ClusterImage image;
    private final ReplicaIndex index;
    private final NodeLoads loads;
    private final Racks racks;
    private final boolean spreadsRacks;

    /** @param stopping the nodes that are about to shut down, and so must not receive replicas */
    ScalingNodes(ClusterImage image, ReplicaIndex index, NodeLoads loads, Set<Integer> stopping) {
        this.image = image;
        this.index = index;
        this.loads = loads;
        for (BrokerImage broker : image.brokers().values()) {
            int node = broker.id();
            replicas.put(node, index.staying(node));
            Map<String, String> settings = image.configs(ConfigTarget.broker(node));
            boolean active = broker.active() && !stopping.contains(node);
            if (settings.containsKey(STATELESS)) {
                if (index.staying(node) > 0) {
                    leaving.add(node); // a stateless node gives up the replicas that it had before
                }
                continue;
            }
            String state = settings.getOrDefault(KEY, "");
            if (active && state.equals(JOINING)) {
                joining.add(node);
            }
            switch (state) {
                case LEAVING -> leaving.add(node);
                case LOST -> lost.add(node);
                default -> (active ? takers : away).add(node);
            }
        }
        racks = RackSpread.racks(image);
        spreadsRacks = away.isEmpty() && RackSpread.isDue(image);
    }

    /** Returns a node's scaling state, or an empty string if it has none. */
    static String state(int node, ClusterImage image) {
        return image.configs(ConfigTarget.broker(node)).getOrDefault(KEY, "");
    }

    /**
     * Returns the allowed values of the {@code node.scaling} setting: of its cluster-wide default if {@code everyNode}
     * is true, and otherwise for a single node.
     */
    public static List<String> states(boolean everyNode) {
        return everyNode ? List.of(PAUSED) : List.of(JOINING, LEAVING, LOST);
    }

    /** Returns true if an operator has paused all moves. */
    public static boolean arePaused(ClusterImage image) {
        return PAUSED.equals(image.configs(ConfigTarget.brokerDefaults()).get(KEY));
    }

    /** Returns true if new replicas may be placed on the node. */
    public static boolean isStaying(int node, ClusterImage image) {
        String state = state(node, image);
        return !state.equals(LEAVING) && !state.equals(LOST) && !isStateless(node, image);
    }

    /** Returns true if an operator has told the node to leave. */
    public static boolean isLeaving(int node, ClusterImage image) {
        return state(node, image).equals(LEAVING);
    }

    /** Returns true if the node keeps no replicas. */
    public static boolean isStateless(int node, ClusterImage image) {
        return image.configs(ConfigTarget.broker(node)).containsKey(STATELESS);
    }

    /** Returns the number of nodes that can take the replicas of a new partition. */
    public static long placeable(ClusterImage image) {
        return image.brokers().values().stream()
                .filter(it -> it.active() && isStaying(it.id(), image))
                .count();
    }

    /** Returns the active nodes that may receive replicas. */
    Set<Integer> takers() {
        return takers;
    }

    /** Returns the nodes that are down for now, as during a restart, and will take replicas when they return. */
    Set<Integer> away() {
        return away;
    }

    /** Returns the active nodes that are joining, and so receive their share of replicas. */
    List<Integer> joining() {
        return joining;
    }

    /** Returns true if any node joins, leaves or is lost. */
    boolean isChanging() {
        return !joining.isEmpty() || !leaving.isEmpty() || !lost.isEmpty();
    }

    /** Returns the nodes whose replicas have to move: those that leave, and those that are lost. */
    Set<Integer> gone() {
        Set<Integer> gone = new HashSet<>(leaving);
        gone.addAll(lost);
        return gone;
    }

    boolean isGone(int node) {
        return isLeaving(node) || isLost(node);
    }

    boolean isLeaving(int node) {
        return leaving.contains(node);
    }

    /** Returns true if the node is marked as lost, or is no longer registered. */
    boolean isLost(int node) {
        return lost.contains(node) || !image.brokers().containsKey(node);
    }

    String rack(int node) {
        BrokerImage broker = image.brokers().get(node);
        return broker == null ? "" : broker.rack().orElse("");
    }

    int replicas(int node) {
        return replicas.getOrDefault(node, 0);
    }

    /** Returns true if the node may begin to copy one more replica. */
    boolean hasRoom(int node) {
        return room(node) > 0;
    }

    private int room(int node) {
        return room.computeIfAbsent(
                node, first -> MAX_CONCURRENT_COPIES - index.copying(node).size());
    }

    private long roomBytes(int node) {
        return roomBytes.computeIfAbsent(node, first -> loads.room(node, image));
    }

    /** Returns the disk space that a new replica of the partition needs. */
    long bytes(TopicImage topic, int partition) {
        return loads.bytes(topic.id(), partition);
    }

    /** Returns true if the node's disks have room for this many more bytes. An empty replica always fits. */
    boolean fits(int node, long bytes) {
        return bytes == 0 || bytes <= roomBytes(node);
    }

    /** Returns the total disk space that is available for replica moves on the nodes that may receive replicas. */
    long freeBytes() {
        long sum = 0;
        for (int node : takers) {
            long free = Math.max(0, roomBytes(node));
            sum = free > Long.MAX_VALUE - sum ? Long.MAX_VALUE : sum + free;
        }
        return sum;
    }

    /**
     * Picks the node that should receive a new replica of a partition, or returns empty if no node has space for it.
     * Prefers a rack that the partition does not use yet, and then the lowest load.
     *
     * @param beside the nodes of the partition's other replicas, which are excluded
     */
    OptionalInt taker(List<Integer> beside, long bytes, Comparator<Integer> byLoad) {
        Set<String> used = racks(beside);
        return takers.stream()
                .filter(node -> !beside.contains(node) && fits(node, bytes))
                .min(Comparator.<Integer, Boolean>comparing(node -> used.contains(rack(node)))
                        .thenComparing(byLoad))
                .map(OptionalInt::of)
                .orElse(OptionalInt.empty());
    }

    /**
     * Returns true if existing replicas are to be spread over the racks now. That waits while a node is away, because
     * it may be the only one of its rack.
     */
    boolean spreadsRacks() {
        return spreadsRacks;
    }

    /** Returns the racks of all nodes. */
    Racks racks() {
        return racks;
    }

    /** Returns the racks of some nodes. */
    Set<String> racks(List<Integer> some) {
        return some.stream().map(this::rack).collect(Collectors.toSet());
    }

    /**
     * Updates the nodes' replica counts and free space for a planned move. {@code from} is -1 if the replica is added
     * rather than moved.
     */
    void planned(TopicImage topic, int partition, int from, int to) {
        long free = roomBytes(to);
        roomBytes.put(to, free == Long.MAX_VALUE ? free : free - bytes(topic, partition));
        replicas.merge(from, -1, Integer::sum);
        replicas.merge(to, 1, Integer::sum);
    }

    /**
     * Records that these nodes start to copy a partition. Returns false, and records nothing, if one of them no longer
     * has the disk space.
     */
    boolean beginCopies(TopicImage topic, int partition, List<Integer> nodes) {
        long bytes = bytes(topic, partition);
        if (bytes > 0 && nodes.stream().anyMatch(node -> loads.room(node, image) < bytes)) {
            return false;
        }
        for (int node : nodes) {
            room.put(node, room(node) - 1);
            loads.sent(node, new TopicPartition(topic.name(), partition));
        }
        return true;
    }
}
