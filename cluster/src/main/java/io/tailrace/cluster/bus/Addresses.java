// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import java.util.List;
import java.util.OptionalInt;

/**
 * Addresses on the event bus. They name nodes and shards, never partitions, topics, groups or roles, so their number does not
 * grow with the data. The sender looks up the leader in the cluster image, and the receiver checks it.
 *
 * <p>Shard addresses are local to their process; node addresses are clustered.
 */
public final class Addresses {

    private static final String CONTROLLER = "controller.";
    private static final String GATEWAY = "gateway.";
    private static final String READS = "reads.";
    private static final String PRESENCE = "presence.";
    private static final String POLLING = "polling.";
    private static final String AUDIENCE = "audience.";
    private static final String SCHEMAS = "schemas.";

    private static final String BACKUP = "backup.";
    private static final String REPLICAS = "replicas.";
    private static final String STREAMS = "streams.";
    private static final String LOOKUPS = "lookups.";
    private static final String WITNESS = "witness.";
    private static final String TIERING = "tiering.";
    private static final String STORE = "store.";
    private static final String PING = "ping.";

    /** The prefixes of all clustered addresses. The node id follows the prefix. */
    private static final List<String> CLUSTERED = List.of(
            CONTROLLER,
            GATEWAY,
            READS,
            PRESENCE,
            POLLING,
            AUDIENCE,
            SCHEMAS,
            BACKUP,
            REPLICAS,
            WITNESS,
            STREAMS,
            LOOKUPS,
            TIERING,
            STORE,
            PING);

    private Addresses() {}

    /** Returns the local address of a log shard, which takes {@link LogRequest}. */
    public static String log(int node, int shard) {
        return "log." + node + '.' + shard;
    }

    /** Returns the local address of a group coordinator shard. */
    public static String group(int node, int shard) {
        return "group." + node + '.' + shard;
    }

    /** Returns the local address of a shard's transaction coordinators, which take {@link TransactionCall}. */
    public static String transaction(int node, int shard) {
        return "transaction." + node + '.' + shard;
    }

    /**
     * Returns the local address of the shard that serves share fetches for this node's partitions. It takes
     * {@link ShareCall}.
     */
    public static String share(int node, int shard) {
        return "share." + node + '.' + shard;
    }

    /** Returns the local address of a node's share coordinators, which take {@link ShareStateCall}. */
    public static String shareState(int node) {
        return "share-state." + node;
    }

    /** Returns the local address at which other parts of a node call its Kafka APIs. It takes {@link ApiCall}. */
    public static String api(int node) {
        return "api." + node;
    }

    /** Returns the clustered address at which a node serves the gateways of other nodes. */
    public static String gateway(int node) {
        return GATEWAY + node;
    }

    /** Returns the clustered address that takes the batched reads of other gateways. */
    public static String reads(int node) {
        return READS + node;
    }

    /**
     * Returns the cluster-wide address at which a node's gateway learns which subscribers are online at other nodes.
     */
    public static String presence(int node) {
        return PRESENCE + node;
    }

    /** Returns the clustered address for the requests of a node's long-polling clients. */
    public static String polling(int node) {
        return POLLING + node;
    }

    /**
     * Returns the clustered address at which a node reports its connected browsers.
     */
    public static String audience(int node) {
        return AUDIENCE + node;
    }

    /**
     * Returns the clustered address at which the leader of {@code _schemas} accepts registry changes.
     */
    public static String schemas(int node) {
        return SCHEMAS + node;
    }

    /**
     * Returns the cluster-wide address at which a node that has backups configured takes backup requests from the
     * controller's node.
     */
    public static String backup(int node) {
        return BACKUP + node;
    }

    /** Returns the clustered address that takes {@link CompareLogs}. */
    public static String replicas(int node) {
        return REPLICAS + node;
    }

    /** Returns the clustered address that takes {@link ConfirmEpochs}. */
    public static String witness(int node) {
        return WITNESS + node;
    }

    /** Returns the cluster-wide address at which a node serves durable streams. */
    public static String streams(int node) {
        return STREAMS + node;
    }

    /** Returns the clustered address at which a node answers look-ups by key. */
    public static String lookups(int node) {
        return LOOKUPS + node;
    }

    /**
     * Returns the clustered address at which a node with a remote store serves the other replicas of tiered partitions.
     */
    public static String tiering(int node) {
        return TIERING + node;
    }

    /** Returns the address at which a node agrees to a new secret of the remote store, or to the end of a recall. */
    public static String store(int node) {
        return STORE + node;
    }

    /** Returns the cluster-wide address for controller requests, which the node serves while it is the controller. */
    public static String controller(int node) {
        return CONTROLLER + node;
    }

    /** Returns the clustered address at which a node answers pings. */
    public static String ping(int node) {
        return PING + node;
    }

    /** Returns all clustered addresses of a node. */
    public static List<String> clustered(int node) {
        return CLUSTERED.stream().map(family -> family + node).toList();
    }

    /** Returns the node that a clustered address names; empty for any other text. */
    public static OptionalInt nodeOf(String address) {
        for (String family : CLUSTERED) {
            if (address.startsWith(family)) {
                try {
                    return OptionalInt.of(Integer.parseInt(address, family.length(), address.length(), 10));
                } catch (NumberFormatException notOurs) {
                    return OptionalInt.empty();
                }
            }
        }
        return OptionalInt.empty();
    }
}
