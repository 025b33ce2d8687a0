// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Uuid;

/**
 * The metadata of one node.
 *
 * @param epoch the broker epoch: the index of the metadata record that registered this start of the node
 * @param incarnationId chosen by the registering process, so that a retry is not mistaken for a restart
 * @param fenced true while the node may not lead and is hidden from clients
 * @param leaving true during a controlled shutdown: clients still reach the node, but it gets no new leaderships
 */
public record BrokerImage(
        int id,
        long epoch,
        Uuid incarnationId,
        List<Endpoint> endpoints,
        Optional<String> rack,
        boolean fenced,
        boolean leaving) {

    public BrokerImage {
        endpoints = List.copyOf(endpoints);
    }

    /** Returns true if the node may lead partitions and join an ISR. */
    public boolean active() {
        return !fenced && !leaving;
    }

    public BrokerImage withFenced(boolean changed) {
        return new BrokerImage(id, epoch, incarnationId, endpoints, rack, changed, leaving);
    }

    BrokerImage withLeaving() {
        return new BrokerImage(id, epoch, incarnationId, endpoints, rack, fenced, true);
    }

    /**
     * Where clients reach a node.
     *
     * @param host empty if no address was advertised: each client then gets the address that it dialled
     */
    public record Endpoint(String listener, String securityProtocol, String host, int port) {}
}
