// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.replication.CrashElection;
import java.util.List;

/**
 * Keeps a corrupt log from being reported and deleted while a new leader may still be comparing logs
 * ({@link LogComparisons}). That leader may have lost its own log, so that the corrupt one has the only copy of most
 * records. A leader whose process was seen in an ISR with others does not compare, and causes no delay.
 */
final class CorruptLogHold {

    /** Longer than a comparison and the handover after it. */
    private static final long HOLD_MS = CrashElection.MAX_WAIT_MS + 10_000;

    /** One run of a node. */
    private record Run(int node, long brokerEpoch) {

        static Run of(int node, ClusterImage image) {
            BrokerImage broker = image.brokers().get(node);
            return new Run(node, broker == null ? -1 : broker.epoch());
        }
    }

    private final int nodeId;
    private List<Run> inSync = List.of();
    private Run comparing = new Run(PartitionImage.NO_LEADER, -1);
    private long sinceMs;
    private boolean wasElected;

    CorruptLogHold(int nodeId) {
        this.nodeId = nodeId;
    }

    /** Notes the partition's current state, and returns true if the log must stay as it is for now. */
    boolean isHeld(ClusterImage image, PartitionImage partition, long nowMs) {
        Run leader = Run.of(partition.leader(), image);
        List<Integer> isr = partition.isr();
        wasElected |= leader.node() == nodeId;
        boolean isHandover = leader.equals(comparing) && isr.size() == 2 && isr.contains(nodeId);
        if (isr.size() > 1 && !isHandover) {
            inSync = isr.stream().map(node -> Run.of(node, image)).toList();
            return false;
        }
        if (leader.node() == nodeId || leader.node() == PartitionImage.NO_LEADER || inSync.contains(leader)) {
            return false;
        }
        if (!leader.equals(comparing)) {
            comparing = leader;
            sinceMs = nowMs;
        }
        return nowMs - sinceMs < HOLD_MS;
    }

    /** Returns true if this replica has been the elected leader since its log was found corrupt. */
    boolean wasElected() {
        return wasElected;
    }
}
