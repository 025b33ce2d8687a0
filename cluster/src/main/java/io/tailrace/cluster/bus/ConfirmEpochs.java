// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import java.util.List;

/**
 * Sent by a node without its lease, to ask whether another node knows of later leader epochs. The address is
 * {@link Addresses#witness}.
 */
public record ConfirmEpochs(List<Part> parts) {

    public record Part(PartitionKey partition, int leaderEpoch) {}

    /**
     * @param denied the partitions whose epoch the node does not confirm
     * @param hasLease true if the responding node has its own lease
     */
    public record Reply(List<PartitionKey> denied, boolean hasLease) {}
}
