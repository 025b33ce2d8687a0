// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.websocket;

import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.BrokerImage.Endpoint;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.gateway.http.OriginPolicy;
import io.vertx.core.net.HostAndPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The addresses of the other nodes, which a client tries when this node is down.
 *
 * <p>Only a client that connected to this node's advertised address gets them. Behind a proxy they would be unreachable, and the proxy chooses
 * the node.
 */
record OtherNodes(int nodeId, MetadataView metadata) {

    /** The listener name under which nodes register their HTTP port in the cluster metadata. */
    private static final String LISTENER = "WEBSOCKET";

    /**
     * Returns the WebSocket URLs of the other live nodes; empty if the client did not connect to this node's advertised
     * address.
     *
     * @param dialled the address that the client used for this node; null if its request had no Host header
     */
    List<String> seenFrom(@Nullable HostAndPort dialled) {
        return seenFrom(dialled, any -> true);
    }

    /** Like {@link #seenFrom(HostAndPort)}, but only for some node ids. */
    List<String> seenFrom(@Nullable HostAndPort dialled, IntPredicate ids) {
        if (dialled == null || !isAdvertised(dialled)) {
            return List.of();
        }
        List<String> addresses = new ArrayList<>();
        for (BrokerImage node : metadata.image().brokers().values()) {
            if (node.id() != nodeId && !node.fenced() && ids.test(node.id())) {
                endpoint(node).ifPresent(there -> addresses.add(address(there, dialled)));
            }
        }
        return addresses;
    }

    boolean isAdvertised(HostAndPort dialled) {
        return Optional.ofNullable(metadata.image().brokers().get(nodeId))
                .flatMap(OtherNodes::endpoint)
                .filter(it -> isAt(it, dialled))
                .isPresent();
    }

    /** Returns the ids of all nodes that are not fenced. Unlike addresses, they are also valid behind a proxy. */
    static List<Integer> liveIds(MetadataView metadata) {
        List<Integer> ids = new ArrayList<>();
        for (BrokerImage node : metadata.image().brokers().values()) {
            if (!node.fenced()) {
                ids.add(node.id());
            }
        }
        ids.sort(null);
        return ids;
    }

    private static Optional<Endpoint> endpoint(BrokerImage node) {
        for (Endpoint it : node.endpoints()) {
            if (it.listener().equals(LISTENER) && it.port() > 0 && !it.host().isEmpty()) {
                return Optional.of(it);
            }
        }
        return Optional.empty();
    }

    private static boolean isAt(Endpoint here, HostAndPort dialled) {
        int port = dialled.port() > 0 ? dialled.port() : encrypts(here) ? 443 : 80;
        return port == here.port()
                && (here.host().equalsIgnoreCase(dialled.host())
                        || OriginPolicy.isLoopback(here.host()) && OriginPolicy.isLoopback(dialled.host()));
    }

    /**
     * Returns another node's address. If that node advertises a loopback host, it uses the host name that the client
     * dialled, because the browser's login is tied to that name.
     */
    private static String address(Endpoint there, HostAndPort dialled) {
        String host = OriginPolicy.isLoopback(there.host()) ? dialled.host() : there.host();
        String literal = host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host;
        return (encrypts(there) ? "wss://" : "ws://") + literal + ":" + there.port() + SubProtocol.JSON.path();
    }

    private static boolean encrypts(Endpoint endpoint) {
        return endpoint.securityProtocol().endsWith("SSL");
    }
}
