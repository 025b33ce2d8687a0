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
    private static final String PRESENCE = "presence.";
    private static final String SIGNALS = "signals.";
    private static final String AUDIENCE = "audience.";
    private static final String SCHEMAS = "schemas.";

    private static final String BACKUP = "backup.";

    /** All that is clustered, each with a node's id behind it. */
    private static final List<String> CLUSTERED =
            List.of(CONTROLLER, GATEWAY, PRESENCE, SIGNALS, AUDIENCE, SCHEMAS, BACKUP);

    private Addresses() {}

    /** The partition-log shard: takes {@link LogRequest}. Local. */
    public static String log(int node, int shard) {
        return "log." + node + '.' + shard;
    }

    /** The group-coordination shard. Local. */
    public static String group(int node, int shard) {
        return "group." + node + '.' + shard;
    }

    /** The transaction coordinators of a log shard's partitions: takes {@link TransactionCall}. Local. */
    public static String transaction(int node, int shard) {
        return "transaction." + node + '.' + shard;
    }

    /** What share groups read here: takes {@link ShareCall}. Local. */
    public static String share(int node, int shard) {
        return "share." + node + '.' + shard;
    }

    /** The coordinators of a node that keep the state of share groups: takes {@link ShareStateCall}. Local. */
    public static String shareState(int node) {
        return "share-state." + node;
    }

    /** Where a node answers Kafka's APIs to other parts of itself: takes {@link ApiCall}. Local. */
    public static String api(int node) {
        return "api." + node;
    }

    /** Where a node answers the gateways of other nodes. Clustered. */
    public static String gateway(int node) {
        return GATEWAY + node;
    }

    /** Where a node learns which subscribers of other nodes are present. Clustered; nodes of releases before it have no such address. */
    public static String presence(int node) {
        return PRESENCE + node;
    }

    /** Where a node receives the signals of pages at other nodes. Clustered; earlier releases have no such address. */
    public static String signals(int node) {
        return SIGNALS + node;
    }

    /** Where a node reports its connected pages. Clustered; earlier releases have no such address. */
    public static String audience(int node) {
        return AUDIENCE + node;
    }

    /** Where the leader of {@code _schemas} takes changes to the registry. Clustered; nodes of releases before it have no such address. */
    public static String schemas(int node) {
        return SCHEMAS + node;
    }

    /** Where a node with a backup answers the controller's node. Clustered; earlier releases have no such address. */
    public static String backup(int node) {
        return BACKUP + node;
    }

    /** Where a node takes commands for the controller, should it be it. Clustered. */
    public static String controller(int node) {
        return CONTROLLER + node;
    }

    /** Every clustered address of a node. */
    public static List<String> clustered(int node) {
        return CLUSTERED.stream().map(family -> family + node).toList();
    }

    /** The node that a clustered address names; empty for any other text. */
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
