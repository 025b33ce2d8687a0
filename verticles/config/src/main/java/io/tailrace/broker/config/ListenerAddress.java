// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import java.util.Locale;
import java.util.Map;

/**
 * One address of a listener, as {@code NAME://host:port}.
 *
 * @param name the listener's name in upper case; the same in {@code listeners} and {@code advertised.listeners}
 * @param securityProtocol PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL
 * @param host the host to bind or to advertise; empty binds every interface
 * @param port 0 to let the system choose one
 */
public record ListenerAddress(String name, String securityProtocol, String host, int port) {

    /**
     * Parses one {@code NAME://host:port}; the host may be empty or an IPv6 address in brackets.
     *
     * @param protocols security protocol by listener name
     * @throws IllegalArgumentException if the text is invalid
     */
    static ListenerAddress parse(String text, Map<String, String> protocols) {
        int scheme = text.indexOf("://");
        int colon = text.lastIndexOf(':');
        if (scheme <= 0 || colon < scheme + 3) {
            throw new IllegalArgumentException("\"" + text + "\" is not of the form NAME://host:port");
        }
        String name = text.substring(0, scheme).toUpperCase(Locale.ROOT);
        String host = text.substring(scheme + 3, colon);
        if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
        }
        String protocol = protocols.get(name);
        if (protocol == null) {
            throw new IllegalArgumentException("listener " + name + " has no entry in listener.security.protocol.map");
        }
        return new ListenerAddress(name, protocol, host, port(text, text.substring(colon + 1)));
    }

    private static int port(String text, String digits) {
        try {
            int port = Integer.parseInt(digits);
            Key.require(port >= 0 && port <= 65_535);
            return port;
        } catch (IllegalArgumentException bad) {
            throw new IllegalArgumentException("\"" + text + "\" has no port from 0 to 65535", bad);
        }
    }

    public boolean isEncrypted() {
        return securityProtocol.endsWith("SSL");
    }

    public boolean asksForPassword() {
        return securityProtocol.startsWith("SASL");
    }

    /** Returns true for a loopback host. It checks only the text, without a DNS lookup. */
    public boolean loopback() {
        return loopback(host);
    }

    /** Returns true if every caller that reaches a port on {@code other} also reaches one on {@code host}. */
    public static boolean covers(String host, String other) {
        return wildcard(host) || loopback(other) || host.equalsIgnoreCase(other);
    }

    public static boolean loopback(String host) {
        return host.equalsIgnoreCase("localhost") || host.startsWith("127.") || host.equals("::1");
    }

    /** Returns true if the listener binds every interface, so that clients cannot connect to its host. */
    public boolean wildcard() {
        return wildcard(host);
    }

    /** Returns true if the host means every interface. */
    public static boolean wildcard(String host) {
        return host.isEmpty() || host.equals("0.0.0.0") || host.equals("::");
    }

    @Override
    public String toString() {
        return name + "://" + (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    }
}
