// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.controller.scaling.ScalingNodes;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.Outcome;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.protocol.Errors;

/** Validates a replica assignment that a client has specified. */
final class ManualAssignment {

    private ManualAssignment() {}

    /**
     * Returns INVALID_REPLICA_ASSIGNMENT with the reason if the replicas of one partition are invalid.
     *
     * @param replicationFactor the required number of replicas; empty for any
     */
    static Optional<Outcome> defect(List<Integer> replicas, Optional<Integer> replicationFactor, ClusterImage image) {
        if (replicas.isEmpty()) {
            return invalid("A partition needs at least one replica, but its list of replicas is empty.");
        }
        Set<Integer> seen = new HashSet<>();
        for (int node : replicas) {
            if (!image.brokers().containsKey(node)) {
                return invalid("Replicas were asked for on node " + node + ", which is not registered.");
            }
            if (ScalingNodes.isStateless(node, image)) {
                return invalid("Replicas were asked for on node " + node + ", which keeps none (node.storage=none).");
            }
            if (!seen.add(node)) {
                return invalid("Node " + node + " is named twice for one partition.");
            }
        }
        if (replicationFactor.isPresent() && replicationFactor.get() != replicas.size()) {
            return invalid("A partition was given " + replicas.size() + " replicas where the others have "
                    + replicationFactor.get() + ".");
        }
        return Optional.empty();
    }

    private static Optional<Outcome> invalid(String message) {
        return Optional.of(Outcome.refused(Errors.INVALID_REPLICA_ASSIGNMENT, message));
    }
}
