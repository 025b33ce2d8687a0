// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import io.tailrace.cluster.metadata.BrokerImage.Endpoint;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.IntStream;

/**
 * The one address at which clients reach all nodes of a listener. It names a node by host name or by port.
 *
 * <p>A node registers its part of the address as an additional endpoint, which earlier releases store and ignore. That
 * endpoint also shows that the node relays, so clients get the address only when every node has one.
 *
 * @param host in lower case; it contains {@value #ID} if nodes are named by host name
 * @param firstNodeId the node that has {@code firstPort}, if nodes are named by port
 */
public record SharedAddress(String listener, String host, int firstPort, int lastPort, int firstNodeId) {

    /** The placeholder for a node id in a host name. */
    public static final String ID = "{id}";

    private static final String SUFFIX = " (shared)";

    public boolean isByName() {
        return host.contains(ID);
    }

    /** Returns the ports that every node binds in addition to the listener's own. */
    public IntStream nodePorts() {
        return isByName() ? IntStream.empty() : IntStream.rangeClosed(firstPort, lastPort);
    }

    /** Returns the node's port, or 0 if the range has none for it. */
    public int portOf(int nodeId) {
        long port = isByName() ? firstPort : (long) firstPort + nodeId - firstNodeId;
        return port < firstPort || port > lastPort ? 0 : (int) port;
    }

    /** Returns the endpoint that a node registers. */
    public Endpoint endpoint(int nodeId, String securityProtocol) {
        return new Endpoint(
                listener + SUFFIX, securityProtocol, host.replace(ID, Integer.toString(nodeId)), portOf(nodeId));
    }

    /** Returns the node that a port stands for. */
    public OptionalInt nodeOfPort(int port) {
        return isByName() || port < firstPort || port > lastPort
                ? OptionalInt.empty()
                : OptionalInt.of(firstNodeId + port - firstPort);
    }

    /** Returns the node that a TLS server name stands for. The name must be in lower case. */
    public OptionalInt nodeOfName(String serverName) {
        String name = serverName.endsWith(".") ? serverName.substring(0, serverName.length() - 1) : serverName;
        int start = host.indexOf(ID);
        int end = name.length() - (host.length() - start - ID.length());
        if (start < 0 || end <= start || !name.substring(start, end).matches("0|[1-9][0-9]{0,9}")) {
            return OptionalInt.empty();
        }
        long id = Long.parseLong(name.substring(start, end));
        return id <= Integer.MAX_VALUE && host.replace(ID, Long.toString(id)).equals(name)
                ? OptionalInt.of((int) id)
                : OptionalInt.empty();
    }

    /** Returns the registered nodes that keep this address from being advertised. */
    public List<Integer> missingNodes(ClusterImage image) {
        return image.brokers().values().stream()
                .filter(broker -> !isShared(broker, listener))
                .map(BrokerImage::id)
                .sorted()
                .toList();
    }

    /** Returns the name of the endpoints that the clients of a listener get. */
    public static String advertisedName(ClusterImage image, String listener) {
        for (BrokerImage broker : image.brokers().values()) {
            if (!isShared(broker, listener)) {
                return listener;
            }
        }
        return listener + SUFFIX;
    }

    /** Returns true for the endpoint of a node that relays, but that clients cannot name. */
    public static boolean isUnlisted(Endpoint endpoint) {
        return endpoint.port() == 0 && endpoint.listener().endsWith(SUFFIX);
    }

    private static boolean isShared(BrokerImage broker, String listener) {
        for (Endpoint endpoint : broker.endpoints()) {
            if (endpoint.listener().endsWith(SUFFIX) && endpoint.listener().equals(listener + SUFFIX)) {
                return true;
            }
        }
        return false;
    }
}
