// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import io.tailrace.log.epoch.EpochEnd;

/** The read-only view that a {@link FollowerReplica} has of its log. Only effects change the log. */
public interface FollowerLog {

    /** Returns the first offset that may be read. */
    long logStartOffset();

    /** Returns the start that deletions have set. It lies below {@link #logStartOffset} if the first records are lost. */
    default long orderedStartOffset() {
        return logStartOffset();
    }

    /** Returns true if the first segments were removed without an order. */
    default boolean hasLostStart() {
        return orderedStartOffset() < logStartOffset();
    }

    /** Returns the exclusive end offset of the written records. */
    long logEndOffset();

    /** Returns the exclusive end offset of the records that count as durable under the topic's flush settings. */
    long durableEndOffset();

    /** Returns the latest leader epoch in the log's history, or -1. */
    int latestEpoch();

    /** Returns the largest epoch in the log that is not above {@code leaderEpoch}, and its end offset. */
    EpochEnd epochEnd(int leaderEpoch);
}
