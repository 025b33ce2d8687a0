// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api;

import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.BrokerImage.Endpoint;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.SharedAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.protocol.Errors;

/**
 * The nodes and leaders that a client can reach through the listener of its request.
 *
 * <p>A node that advertises no address is listed with the address that this client dialled. So a broker on a laptop, in
 * a container or behind a port forward needs no configuration. The gateway uses no listener and gets any address, as it
 * needs only the node id.
 *
 * @param endpointName the listener's name, or that of its {@link SharedAddress}
 */
public record Reachable(ClusterImage image, RequestContext context, String endpointName) {

    public Reachable(ClusterImage image, RequestContext context) {
        this(image, context, SharedAddress.advertisedName(image, context.listener()));
    }

    /**
     * A node and how to reach it.
     *
     * @param rack empty if none
     */
    public record Node(int id, String host, int port, Optional<String> rack, boolean fenced) {}

    /** Returns all nodes that responses list, by id. */
    public List<Node> nodes(boolean withFenced) {
        List<Node> nodes = new ArrayList<>();
        for (BrokerImage broker : image.brokers().values()) {
            if (withFenced || !broker.fenced()) {
                node(broker).ifPresent(nodes::add);
            }
        }
        nodes.sort(Comparator.comparingInt(Node::id));
        return nodes;
    }

    public Optional<Node> node(int id) {
        BrokerImage broker = image.brokers().get(id);
        return broker == null || broker.fenced() ? Optional.empty() : node(broker);
    }

    /** Returns the controller's id if the client can reach it, otherwise -1, which makes clients retry. */
    public int controllerId() {
        return node(image.controllerId()).isPresent() ? image.controllerId() : -1;
    }

    /** Returns NONE if the client can reach the partition's leader. */
    public Errors leaderError(PartitionImage partition) {
        int leader = partition.leader();
        if (leader == PartitionImage.NO_LEADER || !present(leader)) {
            return Errors.LEADER_NOT_AVAILABLE;
        }
        return node(leader).isPresent() ? Errors.NONE : Errors.LISTENER_NOT_FOUND;
    }

    /** Returns the replicas on fenced or unregistered nodes. */
    public List<Integer> offline(PartitionImage partition) {
        return partition.replicas().stream().filter(id -> !present(id)).toList();
    }

    private boolean present(int id) {
        BrokerImage broker = image.brokers().get(id);
        return broker != null && !broker.fenced();
    }

    private Optional<Node> node(BrokerImage broker) {
        for (Endpoint endpoint : broker.endpoints()) {
            if (endpoint.listener().equalsIgnoreCase(endpointName) && !SharedAddress.isUnlisted(endpoint)
                    || ApiCallVerticle.isGateway(context)) {
                boolean advertised = !endpoint.host().isEmpty();
                String host = advertised ? endpoint.host() : context.dialled().getHostString();
                int port = endpoint.port() > 0
                        ? endpoint.port()
                        : context.dialled().getPort();
                return Optional.of(new Node(broker.id(), host, port, broker.rack(), broker.fenced()));
            }
        }
        return Optional.empty();
    }
}
