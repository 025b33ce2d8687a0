// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.fetch;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** A consumer's position in one partition and, in a session, the offsets of its last response. */
public final class ReaderPosition {

    private final FetchTarget target;
    private long fetchOffset;
    private int maxBytes;
    private int leaderEpoch;
    private int lastFetchedEpoch;
    private @Nullable PartitionKey key;
    private Read.@Nullable Part part;
    private long sentHighWatermark = -1;
    private long sentLogStartOffset = -1;

    ReaderPosition(FetchTarget target, FetchPartition wanted) {
        this.target = target;
        update(wanted);
    }

    public FetchTarget target() {
        return target;
    }

    void update(FetchPartition wanted) {
        fetchOffset = wanted.fetchOffset();
        maxBytes = wanted.partitionMaxBytes();
        leaderEpoch = wanted.currentLeaderEpoch();
        lastFetchedEpoch = wanted.lastFetchedEpoch();
        part = null;
    }

    /** Returns the read request for the shard. Reuses the previous instance if nothing has changed. */
    public Read.Part part(PartitionKey of) {
        if (part == null || key == null || !key.equals(of)) {
            key = of;
            part = new Read.Part(of, fetchOffset, maxBytes, leaderEpoch, lastFetchedEpoch);
        }
        return part;
    }

    /**
     * Returns true if an incremental response must include this partition; notes what is sent. The first result after
     * an error is always included, so the consumer sees that the error is over.
     */
    boolean isNews(Read.Result result) {
        boolean news = !result.records().isEmpty()
                || result.diverging() != null
                || result.error() != Errors.NONE
                || result.highWatermark() != sentHighWatermark
                || result.logStartOffset() != sentLogStartOffset;
        sentHighWatermark = result.error() == Errors.NONE ? result.highWatermark() : -1;
        sentLogStartOffset = result.logStartOffset();
        return news;
    }
}
