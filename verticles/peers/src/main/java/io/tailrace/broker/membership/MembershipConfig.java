// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.membership;

import java.util.List;

/**
 * The membership settings of a node.
 *
 * @param clusterName derived from the cluster's secret. While that changes, the members form two groups, and greetings
 *     connect the nodes of both
 * @param host the host to bind; a name is resolved once
 * @param publicHost the host that other members connect to
 * @param members the {@code host:port} of all configured members, with or without this node
 */
public record MembershipConfig(
        int nodeId, String clusterName, String host, String publicHost, int port, List<String> members) {

    public MembershipConfig {
        members = List.copyOf(members);
    }
}
