// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import io.tailrace.cluster.metadata.SharedAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The settings of listeners behind a load balancer.
 *
 * @param shared at most one address for each listener
 * @param proxied the names of the listeners that read the PROXY protocol
 * @param proxies the peers that send a PROXY header
 */
public record LoadBalancerConfig(
        List<SharedAddress> shared, Set<String> proxied, TrustedProxies proxies, long proxyTimeoutMs) {

    /** The name of {@code http.port} among {@link #proxied}. */
    public static final String HTTP = "HTTP";

    private static final int MAX_PORTS = 256;

    private static final Pattern ADDRESS =
            Pattern.compile("(.+)://(?:\\[([0-9a-f:.]+)]|([\\w.-]*(?:\\{id})?[\\w.-]*)):(\\d{1,5})(?:-(\\d{1,5}))?");

    static final Key<List<String>> SHARED = Key.list(
            "shared.listeners",
            "",
            "NAME://node-{id}.example.org:9094 or NAME://example.org:9100-9109, separated by commas",
            "One address for all nodes of a listener, which names a node by TLS name or by port. Any node accepts a client"
                    + " and relays it to that node. The address is advertised once every node has this key.");
    static final Key<Integer> FIRST_NODE_ID = Key.integer(
            "shared.listeners.first.node.id",
            0,
            0,
            Integer.MAX_VALUE - MAX_PORTS,
            "",
            "Id of the node that has the first port of a range in shared.listeners.");
    static final Key<List<String>> PROXIED = Key.list(
            "proxy.protocol.listeners",
            "",
            "names of listeners, separated by commas; HTTP means http.port",
            "Listeners that take the client's address from a PROXY header, version 1 or 2.");
    static final Key<List<String>> PROXIES = Key.list(
            "proxy.protocol.trusted.addresses",
            "",
            "a list of IP addresses or ranges such as 10.0.0.0/8",
            "Load balancers that must send a PROXY header to those listeners. Other peers connect directly, and must not"
                    + " send one.");
    static final Key<Long> PROXY_TIMEOUT = Key.number(
            "proxy.protocol.timeout.ms", 5_000, 1, "ms", "Maximum time for a load balancer to send its PROXY header.");

    static final List<Key<?>> KEYS = List.of(SHARED, FIRST_NODE_ID, PROXIED, PROXIES, PROXY_TIMEOUT);

    /** Returns the shared address of a listener. */
    public Optional<SharedAddress> shared(String listener) {
        return shared.stream().filter(it -> it.listener().equals(listener)).findFirst();
    }

    static LoadBalancerConfig from(Settings settings, List<ListenerAddress> bound) {
        int firstNodeId = settings.get(FIRST_NODE_ID);
        List<SharedAddress> shared = new ArrayList<>();
        Set<Integer> ports = bound.stream().map(ListenerAddress::port).collect(Collectors.toCollection(HashSet::new));
        for (String text : settings.get(SHARED)) {
            try {
                SharedAddress address = parse(text, firstNodeId);
                require(
                        shared.stream().noneMatch(it -> it.listener().equals(address.listener())),
                        "repeats a listener");
                check(address, settings, bound, ports);
                shared.add(address);
            } catch (IllegalArgumentException e) {
                settings.problem(SHARED.name() + ": \"" + text + "\" " + e.getMessage());
            }
        }
        Set<String> proxied = proxied(settings, bound);
        return new LoadBalancerConfig(
                List.copyOf(shared), proxied, proxies(settings, !proxied.isEmpty()), settings.get(PROXY_TIMEOUT));
    }

    private static SharedAddress parse(String text, int firstNodeId) {
        Matcher parts = ADDRESS.matcher(text.toLowerCase(Locale.ROOT));
        require(parts.matches(), "must be " + SHARED.allowed());
        String host = parts.group(2) != null ? parts.group(2) : parts.group(3);
        boolean hasRange = parts.group(5) != null;
        int first = Integer.parseInt(parts.group(4));
        int last = hasRange ? Integer.parseInt(parts.group(5)) : first;
        require(host.contains(SharedAddress.ID) != hasRange, "needs either {id} in its host or a range of ports");
        require(!ListenerAddress.wildcard(host), "needs a host that clients can connect to");
        require(first > 0 && first <= last && last <= 65_535, "needs ports from 1 to 65535, the lower one first");
        require(last - first < MAX_PORTS, "has more than " + MAX_PORTS + " ports");
        return new SharedAddress(parts.group(1).toUpperCase(Locale.ROOT), host, first, last, firstNodeId);
    }

    private static void check(
            SharedAddress address, Settings settings, List<ListenerAddress> bound, Set<Integer> ports) {
        ListenerAddress listener = bound.stream()
                .filter(it -> it.name().equals(address.listener()))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("names no entry of listeners"));
        require(
                !address.isByName() || listener.isEncrypted(),
                "needs an SSL or SASL_SSL listener, because only TLS carries the host name; or use a range of ports");
        address.nodePorts()
                .forEach(port -> require(ports.add(port), "includes port " + port + ", which a listener already uses"));
        int nodeId = settings.get(NodeConfig.ID);
        require(
                address.portOf(nodeId) > 0 || !NodeConfig.stores(settings),
                "has no port for node " + nodeId + "; widen the range, or set " + FIRST_NODE_ID.name());
    }

    private static Set<String> proxied(Settings settings, List<ListenerAddress> bound) {
        Set<String> names = settings.get(PROXIED).stream()
                .map(name -> name.toUpperCase(Locale.ROOT))
                .collect(Collectors.toUnmodifiableSet());
        for (String name : names) {
            if (name.equals(HTTP) && settings.get(HttpConfig.PORT) == 0) {
                settings.problem(PROXIED.name() + ": HTTP needs an http.port other than 0");
            } else if (!name.equals(HTTP)
                    && bound.stream().noneMatch(it -> it.name().equals(name))) {
                settings.problem(PROXIED.name() + ": " + name + " is neither HTTP nor an entry of listeners");
            }
        }
        return names;
    }

    private static TrustedProxies proxies(Settings settings, boolean isRequired) {
        try {
            List<String> entries = settings.get(PROXIES);
            require(!isRequired || !entries.isEmpty(), "must name the load balancers of " + PROXIED.name());
            return new TrustedProxies(entries);
        } catch (IllegalArgumentException e) {
            settings.problem(PROXIES.name() + ": " + e.getMessage());
            return new TrustedProxies(List.of());
        }
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new IllegalArgumentException(message);
        }
    }
}
