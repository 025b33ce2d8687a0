// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.cluster.replication.CopySession;
import io.tailrace.cluster.replication.FetchAnswer;
import io.tailrace.cluster.replication.FetchNumber;
import io.tailrace.cluster.replication.FetchPosition;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** What replicas say to each other; {@link ReplicaCodec} has the bytes. May be lost, late or double. */
public sealed interface ReplicaMessage {

    /**
     * A follower fetches all partitions that it copies from one node, or in a session only those with a new position. Answered by
     * {@link Fetched}, at the latest after {@code maxWaitMs}.
     *
     * @param followerId the node that asks
     * @param brokerEpoch of its current start
     * @param maxBytes of all records together; a first batch may be larger
     * @param number of the fetch in a session; null if the follower keeps none
     */
    record Fetch(
            int followerId,
            long brokerEpoch,
            int maxWaitMs,
            int maxBytes,
            @Nullable FetchNumber number,
            List<Part> parts)
            implements ReplicaMessage {}

    /** @param highWatermark that the follower knows; -1 if it is not reported */
    record Part(Uuid topicId, int partition, FetchPosition position, long highWatermark) {}

    /**
     * What a leader has for a follower.
     *
     * @param outcome WITHOUT_SESSION: one result per part of the fetch, in order. NEWS: results of {@code parts}. UNKNOWN: nothing, as the follower has to begin
     *     a new session
     * @param parts as the follower sent them, in this fetch or an earlier one of the session; one per result, but none
     *     WITHOUT_SESSION
     */
    record Fetched(CopySession.Outcome outcome, List<Part> parts, List<Result> results) implements ReplicaMessage {

        /** To a follower that keeps no session. */
        public Fetched(List<Result> results) {
            this(CopySession.Outcome.WITHOUT_SESSION, List.of(), results);
        }
    }

    /** @param records whole batches, from position to limit; read-only for the receiver */
    record Result(FetchAnswer answer, ByteBuffer records) {}

    /** The follower has something more urgent to ask: its fetch that waits is to be answered now. No answer of its own. */
    record Release(int followerId) implements ReplicaMessage {}
}
