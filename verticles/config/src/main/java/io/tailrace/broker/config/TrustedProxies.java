// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import io.netty.handler.ipfilter.IpFilterRuleType;
import io.netty.handler.ipfilter.IpSubnetFilterRule;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The proxies whose {@code X-Forwarded-For} header or PROXY header is believed.
 *
 * <p>Each proxy appends the address of its own peer, and a client can send any entries before that. So the header is
 * read from its end, up to the first address that is not a trusted proxy. No host name is ever resolved.
 */
public final class TrustedProxies {

    private final List<String> entries;
    private final List<IpSubnetFilterRule> ranges;

    /** @throws IllegalArgumentException if an entry is neither an IP address nor a CIDR range */
    TrustedProxies(List<String> entries) {
        this.entries = List.copyOf(entries);
        this.ranges = entries.stream().map(TrustedProxies::range).toList();
    }

    private static IpSubnetFilterRule range(String entry) {
        String[] parts = entry.strip().split("/", 2);
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(parts[0]);
        int bits = address == null ? 0 : address.getAddress().length * Byte.SIZE;
        int prefix = parts.length == 1 ? bits : parts[1].matches("\\d{1,3}") ? Integer.parseInt(parts[1]) : -1;
        if (address == null || prefix < 0 || prefix > bits) {
            throw new IllegalArgumentException("'" + entry + "' is not an IP address or a range such as 10.0.0.0/8");
        }
        return new IpSubnetFilterRule(address, prefix, IpFilterRuleType.ACCEPT);
    }

    /**
     * Returns the address of the client.
     *
     * @param peer the address from which the connection comes
     * @param forwardedFor the values of the request's {@code X-Forwarded-For} headers
     */
    public String client(String peer, List<String> forwardedFor) {
        if (ranges.isEmpty() || forwardedFor.isEmpty()) {
            return peer;
        }
        String[] hops = String.join(",", forwardedFor).split(",", -1);
        String client = peer;
        InetAddress address = parse(peer);
        for (int i = hops.length - 1; i >= 0 && address != null && isTrusted(address); i--) {
            address = parse(hops[i]);
            client = address == null ? client : address.getHostAddress();
        }
        return client;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof TrustedProxies it && entries.equals(it.entries);
    }

    @Override
    public int hashCode() {
        return entries.hashCode();
    }

    /** Returns true if the address is that of a trusted proxy. */
    public boolean isTrusted(InetAddress address) {
        InetSocketAddress socket = new InetSocketAddress(address, 0);
        return ranges.stream().anyMatch(range -> range.matches(socket));
    }

    /** Parses an address, to which some proxies add the client's port. Returns null for any other text. */
    private static @Nullable InetAddress parse(String hop) {
        return NetUtil.createInetAddressFromIpAddressString(hop.strip().replaceFirst("^([\\d.]+|\\[.*]):\\d+$", "$1"));
    }
}
