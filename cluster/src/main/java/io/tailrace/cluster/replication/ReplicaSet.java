// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import java.util.List;
import java.util.Map;

/**
 * The replica assignment and ISR of a partition. The ISR and the broker epochs must come from the same metadata image,
 * or a restarted broker could be added to the ISR (KAFKA-15221).
 *
 * @param leaderEpoch the current leader epoch
 * @param partitionEpoch grows with each change of the partition; AlterPartition uses it for compare-and-set
 * @param replicas node ids, including the leader's
 * @param inSyncReplicas a subset of {@code replicas}, as committed to the metadata log
 * @param minInSyncReplicas {@code min.insync.replicas} of the topic, at most the number of its replicas
 * @param brokerEpochs of the replicas that are registered, not fenced and not shutting down; only these may join the
 *     in-sync replicas (KIP-903)
 * @param late the ISR members that an earlier release has marked as possibly not having synced all committed records,
 *     in ascending order
 * @param handingOver true if the controller has asked the leader to finish its appends and resign
 * @param hasElr true if the controller may also elect replicas outside the ISR
 */
public record ReplicaSet(
        int leaderEpoch,
        int partitionEpoch,
        List<Integer> replicas,
        List<Integer> inSyncReplicas,
        int minInSyncReplicas,
        Map<Integer, Long> brokerEpochs,
        List<Integer> late,
        boolean handingOver,
        boolean hasElr) {

    public ReplicaSet {
        replicas = List.copyOf(replicas);
        inSyncReplicas = List.copyOf(inSyncReplicas);
        brokerEpochs = Map.copyOf(brokerEpochs);
        late = List.copyOf(late);
    }

    /** Creates a replica set in which every ISR member has synced all committed records. */
    public ReplicaSet(
            int leaderEpoch,
            int partitionEpoch,
            List<Integer> replicas,
            List<Integer> inSyncReplicas,
            int minInSyncReplicas,
            Map<Integer, Long> brokerEpochs) {
        this(
                leaderEpoch,
                partitionEpoch,
                replicas,
                inSyncReplicas,
                minInSyncReplicas,
                brokerEpochs,
                List.of(),
                false,
                false);
    }

    /**
     * Returns true if the node may be in the ISR: it is an active replica, and {@code brokerEpoch} is its current
     * broker epoch. Returns false for -1, the unknown epoch.
     */
    boolean isEligible(int nodeId, long brokerEpoch) {
        return brokerEpoch >= 0 && replicas.contains(nodeId) && brokerEpochs.getOrDefault(nodeId, -1L) == brokerEpoch;
    }
}
