// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import io.vertx.core.net.SocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The addresses of a cluster's nodes, and which of them the newest metadata lists. Pure. */
public final class KnownNodes {

    private final List<SocketAddress> bootstrap;

    /** The last address of each node that a response has ever named. */
    private final Map<Integer, SocketAddress> addresses = new TreeMap<>();

    /** The node of each address that a response has ever named. A node may name another address to each listener. */
    private final Map<SocketAddress, Integer> ids = new HashMap<>();

    private Set<Integer> listed = Set.of();

    KnownNodes(List<SocketAddress> bootstrap) {
        this.bootstrap = bootstrap;
    }

    /**
     * Parses {@code host:port}. A prefix such as {@code PLAINTEXT://} is ignored, as in Kafka's clients.
     *
     * @throws IllegalArgumentException if the host or the port is missing
     */
    public static SocketAddress parse(String written) {
        String hostAndPort = written.replaceFirst("^[\\w.-]+://", "");
        if (!hostAndPort.matches(".+:\\d{1,5}")) {
            throw new IllegalArgumentException(
                    "a broker is host:port, such as localhost:9092, not \"" + written + "\"");
        }
        int colon = hostAndPort.lastIndexOf(':');
        return SocketAddress.inetSocketAddress(
                Integer.parseInt(hostAndPort.substring(colon + 1)), hostAndPort.substring(0, colon));
    }

    /** Takes the nodes of a metadata response, which omits fenced ones. */
    void list(Map<Integer, SocketAddress> nodes) {
        if (!nodes.isEmpty()) { // a broker that is starting may list none
            addresses.putAll(nodes);
            nodes.forEach((id, address) -> ids.put(address, id));
            listed = Set.copyOf(nodes.keySet());
        }
    }

    /** Takes a node that another response has named, such as a coordinator. */
    void add(int id, SocketAddress address) {
        addresses.putIfAbsent(id, address);
        ids.put(address, id);
    }

    @Nullable
    SocketAddress address(int id) {
        return addresses.get(id);
    }

    int size() {
        return addresses.size();
    }

    /** Returns the bootstrap addresses, and then those of the nodes. */
    List<SocketAddress> all() {
        return Stream.concat(bootstrap.stream(), addresses.values().stream())
                .distinct()
                .toList();
    }

    boolean isListed(SocketAddress address) {
        Integer id = ids.get(address);
        return id != null && listed.contains(id);
    }

    /**
     * Returns true if the address may belong to a node that the cluster has fenced. A bootstrap address that no node
     * advertises, such as that of a load balancer, can lead to any node, so it counts while any node is missing.
     */
    boolean isUnlisted(SocketAddress address) {
        return !listed.isEmpty() && !isListed(address) && !listed.containsAll(addresses.keySet());
    }

    /** Returns a name for messages, such as "node 2 at broker2:9092". */
    String name(SocketAddress address) {
        Integer id = ids.get(address);
        return (id == null ? "the broker" : "node " + id) + " at " + address;
    }
}
