// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api;

import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.SharedAddress;
import java.util.Collection;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Finds the current leaders of partitions that this node does not lead, so the client needs no metadata request (KIP-951). It
 * collects the nodes for one response.
 */
public final class CurrentLeaders {

    /** A node's address, as a response lists it. */
    public record Endpoint(int nodeId, String host, int port, Optional<String> rack) {}

    private final ClusterImage image;
    private final String listener;
    private final TreeSet<Integer> named = new TreeSet<>();

    public CurrentLeaders(ClusterImage image, RequestContext context) {
        this.image = image;
        this.listener = SharedAddress.advertisedName(image, context.listener());
    }

    /** Returns the partition if the client can reach its leader, and adds that leader to the endpoints. */
    public Optional<PartitionImage> of(String topic, int partition) {
        Optional<PartitionImage> found = image.partition(topic, partition)
                .filter(at -> at.leader() != PartitionImage.NO_LEADER
                        && endpoint(at.leader()).isPresent());
        found.ifPresent(at -> named.add(at.leader()));
        return found;
    }

    /** Returns true if the node has an address on the client's listener. */
    public boolean isReachable(int nodeId) {
        return endpoint(nodeId).isPresent();
    }

    public void forEachEndpoint(Consumer<Endpoint> action) {
        named.forEach(nodeId -> endpoint(nodeId).ifPresent(action));
    }

    boolean isEmpty() {
        return named.isEmpty();
    }

    private Optional<Endpoint> endpoint(int nodeId) {
        return Optional.ofNullable(image.brokers().get(nodeId)).stream()
                .flatMap(broker -> endpoints(broker).stream()
                        .filter(endpoint -> endpoint.listener().equals(listener)
                                && !endpoint.host().isEmpty())
                        .map(endpoint -> new Endpoint(nodeId, endpoint.host(), endpoint.port(), broker.rack())))
                .findFirst();
    }

    private static Collection<BrokerImage.Endpoint> endpoints(BrokerImage broker) {
        return broker.endpoints();
    }
}
