// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.membership;

import com.hazelcast.config.TcpIpConfig;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;

/**
 * The configured members, with their names resolved each time Hazelcast asks: when it joins, and every few seconds when
 * it checks for a split brain.
 *
 * <p>Hazelcast's own resolution drops addresses. If it is bound to one interface, it keeps only a name's local
 * addresses, and otherwise only the first. It accepts literal addresses unchanged. This class runs on Hazelcast's
 * threads, which may block for DNS.
 */
final class NamedMembers extends TcpIpConfig {

    private final List<String> members;

    /** @param members each as {@code host:port}; a name may resolve to several nodes */
    NamedMembers(List<String> members) {
        this.members = List.copyOf(members);
    }

    @Override
    public List<String> getMembers() {
        if (members == null) {
            return super.getMembers(); // called from the superclass constructor
        }
        List<String> addresses = new ArrayList<>();
        for (String member : members) {
            int colon = member.lastIndexOf(':');
            String port = member.substring(colon);
            try {
                for (InetAddress address : InetAddress.getAllByName(member.substring(0, colon))) {
                    String text = address.getHostAddress();
                    addresses.add((address instanceof Inet6Address ? "[" + text + "]" : text) + port);
                }
            } catch (UnknownHostException unknown) {
                addresses.add(member); // Hazelcast logs the unknown host
            }
        }
        return addresses;
    }
}
