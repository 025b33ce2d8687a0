// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import java.util.List;
import java.util.Map;

/**
 * The replicas of a partition in one cluster image. Eligibility and in-sync replicas come from one image, never from
 * two (KAFKA-15221).
 *
 * @param leaderEpoch of the leader that this describes
 * @param partitionEpoch grows with each change of the partition; AlterPartition uses it for compare-and-set
 * @param replicas node ids, with the leader's
 * @param inSyncReplicas a subset of {@code replicas}, as committed to the metadata log
 * @param minInSyncReplicas {@code min.insync.replicas} of the topic, at most the number of its replicas
 * @param brokerEpochs of the replicas that are registered, not fenced and not shutting down; only these may join the
 *     in-sync replicas (KIP-903)
 * @param late the in-sync replicas that the metadata log lists as late, in ascending order
 */
public record ReplicaSet(
        int leaderEpoch,
        int partitionEpoch,
        List<Integer> replicas,
        List<Integer> inSyncReplicas,
        int minInSyncReplicas,
        Map<Integer, Long> brokerEpochs,
        List<Integer> late) {

    public ReplicaSet {
        replicas = List.copyOf(replicas);
        inSyncReplicas = List.copyOf(inSyncReplicas);
        brokerEpochs = Map.copyOf(brokerEpochs);
        late = List.copyOf(late);
    }

    /** Creates a replica set without late replicas. */
    public ReplicaSet(
            int leaderEpoch,
            int partitionEpoch,
            List<Integer> replicas,
            List<Integer> inSyncReplicas,
            int minInSyncReplicas,
            Map<Integer, Long> brokerEpochs) {
        this(leaderEpoch, partitionEpoch, replicas, inSyncReplicas, minInSyncReplicas, brokerEpochs, List.of());
    }

    /**
     * Returns true if this start of a node, and no other one, may be in sync. False for the unknown broker epoch, -1.
     */
    boolean isEligible(int nodeId, long brokerEpoch) {
        return brokerEpoch >= 0 && replicas.contains(nodeId) && brokerEpochs.getOrDefault(nodeId, -1L) == brokerEpoch;
    }
}
