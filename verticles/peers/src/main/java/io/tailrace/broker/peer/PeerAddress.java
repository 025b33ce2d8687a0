// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import java.net.InetSocketAddress;

/**
 * The address of a node's cluster port.
 *
 * @param host a name or an IP address
 * @param port the port for consensus; membership and the event bus use the next two
 */
public record PeerAddress(String host, int port) {

    /** Parses {@code host:port}. An IPv6 address must be in brackets. */
    public static PeerAddress parse(String text) {
        int colon = text.lastIndexOf(':');
        if (colon <= 0) {
            throw new IllegalArgumentException("\"" + text + "\" is not of the form host:port");
        }
        String host = text.substring(0, colon);
        if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
        }
        try {
            int port = Integer.parseInt(text.substring(colon + 1));
            if (port <= 0 || port > 65_533) {
                throw new IllegalArgumentException("\"" + text + "\" needs a port from 1 to 65533");
            }
            return new PeerAddress(host, port);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("\"" + text + "\" has no number for a port", e);
        }
    }

    /** Returns the port of the node's Hazelcast member. */
    public int membershipPort() {
        return port + 1;
    }

    /** Returns the unresolved address of the node's Hazelcast member. */
    public InetSocketAddress membership() {
        return InetSocketAddress.createUnresolved(host, membershipPort());
    }

    /** Returns the port of the node's event bus. */
    public int busPort() {
        return port + 2;
    }

    @Override
    public String toString() {
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    }
}
