// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.cluster.replication.FollowerLog;
import io.tailrace.log.PartitionLog;
import io.tailrace.log.epoch.EpochEnd;

/** Adapts a log to the interface that a follower's state machine reads. */
record ReplicaLog(PartitionLog log) implements FollowerLog {

    @Override
    public long logStartOffset() {
        return log.logStartOffset();
    }

    @Override
    public long orderedStartOffset() {
        return log.orderedStartOffset();
    }

    @Override
    public boolean hasLostStart() {
        return log.hasLostStart();
    }

    @Override
    public long logEndOffset() {
        return log.logEndOffset();
    }

    @Override
    public long durableEndOffset() {
        return log.durableEndOffset();
    }

    @Override
    public int latestEpoch() {
        return log.latestEpoch();
    }

    @Override
    public EpochEnd epochEnd(int leaderEpoch) {
        return log.epochEnd(leaderEpoch);
    }
}
