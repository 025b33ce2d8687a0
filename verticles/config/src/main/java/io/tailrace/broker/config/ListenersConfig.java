// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The listeners for clients.
 *
 * @param bound the addresses to bind; at least one, with distinct names and ports
 * @param advertised the addresses for clients. A listener without an entry advertises the address that each client
 *     connected to
 * @param hasClientListener false if {@code controller.listener.names} has all listeners
 */
public record ListenersConfig(
        List<ListenerAddress> bound,
        List<ListenerAddress> advertised,
        LoadBalancerConfig loadBalancer,
        boolean hasClientListener) {

    private static final String ADDRESSES = "NAME://host:port, separated by commas";

    static final Key<List<String>> LISTENERS = Key.list(
            "listeners",
            "PLAINTEXT://localhost:9092",
            ADDRESSES,
            "Addresses to listen on. An empty host or 0.0.0.0 listens on every interface, which exposes the port to the"
                    + " network.");
    static final Key<List<String>> ADVERTISED = Key.list(
            "advertised.listeners",
            "",
            ADDRESSES,
            "Addresses that the node advertises to clients. For a listener that is missing here, a node of a cluster advertises the listener's host,"
                    + " and a single node the address that the client connected to. An empty host stands for the machine's name.");
    static final Key<List<String>> PROTOCOLS = Key.list(
            "listener.security.protocol.map",
            "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL",
            "NAME:PROTOCOL, separated by commas; protocols are PLAINTEXT, SSL, SASL_PLAINTEXT," + " SASL_SSL",
            "Security protocol of each listener name.");

    /** Listeners that only controllers use in Kafka. Here they serve clients too. */
    static final Key<List<String>> OF_CONTROLLERS =
            Key.list("controller.listener.names", "", "names of listeners, separated by commas", "");

    private static final Set<String> KNOWN = Set.of("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL");

    static final List<Key<?>> KEYS = Stream.concat(
                    Stream.<Key<?>>of(LISTENERS, ADVERTISED, PROTOCOLS), LoadBalancerConfig.KEYS.stream())
            .toList();

    static ListenersConfig from(Settings settings) {
        Map<String, String> protocols = protocols(settings);
        List<ListenerAddress> bound = addresses(settings, LISTENERS, protocols);
        List<ListenerAddress> advertised = addresses(settings, ADVERTISED, protocols).stream()
                .map(address -> completed(settings, address, bound))
                .toList();
        if (bound.isEmpty() && settings.problems().isEmpty()) {
            settings.problem("listeners is empty: must be " + ADDRESSES);
        }
        Set<String> names = new HashSet<>();
        Set<Integer> ports = new HashSet<>();
        for (ListenerAddress address : bound) {
            if (address.name().equals(HttpConfig.WEB_SOCKET)) {
                settings.problem("listeners: the name " + address.name() + " stands for http.port; use another");
            }
            if (!names.add(address.name())) {
                settings.problem(
                        "listeners: the name " + address.name() + " appears twice; each listener needs its own");
            }
            if (address.port() != 0 && !ports.add(address.port())) {
                settings.problem("listeners: port " + address.port() + " appears twice; each listener needs its own");
            }
        }
        for (ListenerAddress address : advertised) {
            if (!names.contains(address.name())) {
                settings.problem("advertised.listeners: " + address.name() + " is not among listeners " + names);
            } else if (address.wildcard() || address.port() == 0) {
                settings.problem("advertised.listeners: " + address + " cannot be dialled; it needs a host and a port");
            }
        }
        Set<ListenerAddress> closed = closed(settings, bound);
        closed.forEach(
                address -> settings.warning(
                        "listener " + address + " does not open: controller.listener.names has"
                                + " it, and no listener for clients has its protocol, login and host. To serve clients there, remove it from that key"));
        return new ListenersConfig(
                bound.stream().filter(address -> !closed.contains(address)).toList(),
                advertised.stream()
                        .filter(address ->
                                closed.stream().noneMatch(it -> it.name().equals(address.name())))
                        .toList(),
                LoadBalancerConfig.from(settings, bound),
                bound.stream().anyMatch(it -> !isOfControllers(settings, it.name())));
    }

    /** As in Kafka, an advertised address without a host has the machine's name, and one with port 0 the listener's port. */
    private static ListenerAddress completed(Settings settings, ListenerAddress address, List<ListenerAddress> bound) {
        String host = address.host();
        try {
            host = host.isEmpty() ? InetAddress.getLocalHost().getCanonicalHostName() : host;
        } catch (UnknownHostException unresolved) {
            settings.problem(
                    "advertised.listeners: the name of this machine cannot be resolved: " + unresolved.getMessage());
        }
        int boundPort = bound.stream()
                .filter(it -> it.name().equals(address.name()))
                .mapToInt(ListenerAddress::port)
                .findFirst()
                .orElse(0);
        return new ListenerAddress(
                address.name(), address.securityProtocol(), host, address.port() == 0 ? boundPort : address.port());
    }

    /**
     * Returns the controller listeners that must stay closed, because no client listener admits the same callers. They
     * could bypass the clients' protection.
     */
    private static Set<ListenerAddress> closed(Settings settings, List<ListenerAddress> bound) {
        List<ListenerAddress> ofClients = bound.stream()
                .filter(it -> !isOfControllers(settings, it.name()))
                .toList();
        return bound.stream()
                .filter(address -> !ofClients.isEmpty() && !ofClients.contains(address))
                .filter(address -> ofClients.stream()
                        .noneMatch(client -> client.securityProtocol().equals(address.securityProtocol())
                                && ListenerAddress.covers(client.host(), address.host())
                                && LoginTerms.of(settings, client).equals(LoginTerms.of(settings, address))))
                .collect(Collectors.toSet());
    }

    private static boolean isOfControllers(Settings settings, String listener) {
        return settings.get(OF_CONTROLLERS).stream().anyMatch(listener::equalsIgnoreCase);
    }

    /** Returns true if the key is {@code controller.listener.names}, and names one of the listeners. */
    static boolean marksControllerListener(Settings settings, String key) {
        return key.equals(OF_CONTROLLERS.name())
                && settings.get(LISTENERS).stream().anyMatch(it -> isOfControllers(settings, it.split(":", 2)[0]));
    }

    /**
     * Rejects port 0 in a cluster. An ephemeral port is unknown when the node registers, so other nodes could not
     * advertise it.
     */
    void refuseUnknownPorts(Settings settings) {
        for (ListenerAddress address : bound) {
            if (address.port() == 0
                    && advertised.stream().noneMatch(it -> it.name().equals(address.name()))) {
                settings.problem("listeners: " + address
                        + " has port 0; in a cluster it needs a fixed port, or an entry in" + " advertised.listeners");
            }
        }
    }

    private static Map<String, String> protocols(Settings settings) {
        Map<String, String> protocols = new HashMap<>();
        for (String pair : settings.get(PROTOCOLS)) {
            String[] parts = pair.toUpperCase(Locale.ROOT).split(":", -1);
            if (parts.length != 2 || parts[0].isBlank() || !KNOWN.contains(parts[1].strip())) {
                settings.problem("listener.security.protocol.map: \"" + pair + "\" must be " + PROTOCOLS.allowed());
            } else {
                protocols.put(parts[0].strip(), parts[1].strip());
            }
        }
        if (settings.explicit(PROTOCOLS).isEmpty()) {
            // As in Kafka, controller listeners default to PLAINTEXT unless the map is set.
            settings.get(OF_CONTROLLERS)
                    .forEach(name -> protocols.putIfAbsent(name.toUpperCase(Locale.ROOT), "PLAINTEXT"));
        }
        return protocols;
    }

    private static List<ListenerAddress> addresses(
            Settings settings, Key<List<String>> key, Map<String, String> protocols) {
        return settings.get(key).stream()
                .flatMap(text -> {
                    try {
                        return Stream.of(ListenerAddress.parse(text, protocols));
                    } catch (IllegalArgumentException bad) {
                        settings.problem(key.name() + ": " + bad.getMessage());
                        return Stream.empty();
                    }
                })
                .toList();
    }
}
