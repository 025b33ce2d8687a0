// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The racks of a cluster's nodes, and what the loss of one rack would cost. The controller, the metrics, the console
 * and {@code tailrace nodes} share these rules.
 *
 * @param byNode the rack of each registered node. Nodes without a rack share the empty name
 */
public record Racks(Map<Integer, String> byNode) {

    /** Returns true if there are several nodes, and any of them has a rack. */
    public boolean areUsed() {
        return byNode.size() > 1 && byNode.values().stream().anyMatch(rack -> !rack.isEmpty());
    }

    /** Returns how many of the nodes are in the rack of {@code node}. An unregistered node is alone in its rack. */
    public int countBeside(int node, List<Integer> nodes) {
        String rack = byNode.get(node);
        int count = 0;
        for (int other : nodes) {
            if (other == node || rack != null && rack.equals(byNode.get(other))) {
                count++;
            }
        }
        return count;
    }

    /** Returns the highest number of the nodes that share a rack. */
    public int maxInOneRack(List<Integer> nodes) {
        int max = 0;
        for (int node : nodes) {
            max = Math.max(max, countBeside(node, nodes));
        }
        return max;
    }

    /** Returns how many of so many voters a rack may have, so that the others are a majority. */
    public static int maxVotersInOneRack(int voters) {
        return (voters - 1) / 2;
    }

    /** Returns true if the loss of one rack would leave no majority of the voters. */
    public boolean areVotersAtRisk(List<Integer> voters) {
        return criticalVoter(voters).isPresent();
    }

    private Optional<Integer> criticalVoter(List<Integer> voters) {
        return voters.stream()
                .filter(it -> areUsed() && byNode.containsKey(it))
                .filter(it -> countBeside(it, voters) > maxVotersInOneRack(voters.size()))
                .findFirst();
    }

    /** Returns true if a partition has several replicas, and more than half of them share a rack. */
    public boolean areReplicasAtRisk(List<Integer> replicas) {
        return replicas.size() > 1 && 2 * maxInOneRack(replicas) > replicas.size() && areUsed();
    }

    /**
     * Returns a sentence for each risk, or none if the cluster is safe or has no racks.
     *
     * @param partitionsAtRisk the number of partitions for which {@link #areReplicasAtRisk} is true
     */
    public List<String> warnings(List<Integer> voters, long partitionsAtRisk) {
        List<String> warnings = new ArrayList<>();
        criticalVoter(voters).ifPresent(voter -> {
            String rack = byNode.getOrDefault(voter, "");
            warnings.add((rack.isEmpty() ? "The unnamed rack" : "Rack " + rack) + " has " + countBeside(voter, voters)
                    + " of " + voters.size() + " voters. If it fails, no partition gets a new leader."
                    + " A safe cluster has nodes in three racks, and an odd number of voters from 3 up.");
        });
        if (partitionsAtRisk > 0) {
            warnings.add((partitionsAtRisk == 1 ? "1 partition has" : partitionsAtRisk + " partitions have")
                    + " most replicas in one rack. If it fails, fewer than min.insync.replicas may be left.");
        }
        return warnings;
    }
}
