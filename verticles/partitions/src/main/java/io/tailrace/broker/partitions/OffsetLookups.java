// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.broker.bus.Call;
import io.tailrace.cluster.bus.Authority;
import io.tailrace.cluster.bus.ListOffsets;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.protocol.Errors;

/**
 * Makes ListOffsets requests wait while a new leader learns its high watermark from its followers, instead of returning
 * OFFSET_NOT_AVAILABLE. Some clients, such as Sarama, pass that error on to the application.
 *
 * <p>Requests wait only for a short time after this shard has become the leader of a partition. So a partition whose
 * followers are down does not delay every request.
 */
final class OffsetLookups {

    /**
     * How long after an election ListOffsets requests may wait for the new leader's high watermark. It leaves time for
     * followers that fetched before the leader was ready, and retry after 200 ms.
     */
    private static final long AFTER_ELECTION_MS = 1_000;

    private static final long RETRY_MS = 20;

    /** A ListOffsets request that waits until a new leader knows its high watermark. */
    private final class Pending extends DeadlineWheel.Deadline {
        private final Call<?> call;
        private final ListOffsets request;
        private final Authority authority;
        private final List<ListOffsets.Result> results;
        private final long endMs;

        Pending(Call<?> call, ListOffsets request, Authority authority, ListOffsets.Reply first, long endMs) {
            this.call = call;
            this.request = request;
            this.authority = authority;
            this.results = new ArrayList<>(first.results());
            this.endMs = endMs;
        }

        @Override
        void expire(long nowMs) {
            for (int i = 0; i < results.size(); i++) {
                if (isEarly(results.get(i))) {
                    results.set(i, lookups.offset(request.parts().get(i), request.isolation(), authority, i, nowMs));
                }
            }
            if (mayWait(results, endMs, nowMs)) {
                deadlines.add(this, nowMs + RETRY_MS);
            } else {
                pending.remove(this);
                answer();
            }
        }

        void answer() {
            pipeline.afterSearch(call, request, results);
        }
    }

    private final ReadPipeline pipeline;
    private final DeadlineWheel deadlines;
    private final HostedPartitions partitions;
    private final Lookups lookups;
    private final Set<Pending> pending = new LinkedHashSet<>();

    OffsetLookups(ReadPipeline pipeline, DeadlineWheel deadlines, HostedPartitions partitions, Lookups lookups) {
        this.pipeline = pipeline;
        this.deadlines = deadlines;
        this.partitions = partitions;
        this.lookups = lookups;
    }

    void onListOffsets(Call<?> call, ListOffsets request, Authority authority, long nowMs) {
        ListOffsets.Reply reply = lookups.listOffsets(request, authority, nowMs);
        long endMs = Math.min(nowMs, partitions.lastElectionMs()) + AFTER_ELECTION_MS;
        if (mayWait(reply.results(), endMs, nowMs)) {
            Pending waiting = new Pending(call, request, authority, reply, endMs);
            pending.add(waiting);
            deadlines.add(waiting, nowMs + RETRY_MS);
        } else {
            pipeline.afterSearch(call, request, reply.results());
        }
    }

    private static boolean mayWait(List<ListOffsets.Result> results, long endMs, long nowMs) {
        return nowMs < endMs && results.stream().anyMatch(OffsetLookups::isEarly);
    }

    private static boolean isEarly(ListOffsets.Result result) {
        return result.error() == Errors.OFFSET_NOT_AVAILABLE;
    }

    /** Answers all waiting requests, because the shard stops. */
    void close() {
        for (Pending waiting : pending) {
            deadlines.cancel(waiting);
            waiting.answer();
        }
        pending.clear();
    }
}
