// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import io.tailrace.cluster.bus.ByteBudget;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.bus.ReadGate;
import io.tailrace.cluster.bus.ReleaseRead;
import io.tailrace.cluster.bus.ShareCall;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;

/**
 * Waits until the logs have a fetch's {@code min.bytes}, or until its deadline. Confined to the context of its
 * verticle.
 */
final class MinBytesWait {

    private final ShareServices services;
    private final ShareCall.Fetch fetch;
    private final ReadGate gate;
    private List<Integer> shards = List.of();
    private boolean isEmpty = true;

    MinBytesWait(ShareServices services, ShareCall.Fetch fetch) {
        this.services = services;
        this.fetch = fetch;
        this.gate = new ReadGate(fetch.minBytes());
    }

    /**
     * Waits until the partitions have enough records, or until the deadline. The result is true if there is something
     * to read, or an error that the following read will report. It is false if nothing was found; a change such as a
     * new leader can end the wait early with that result. The future never fails.
     */
    Future<Boolean> await(List<Read.Part> parts) {
        Map<Integer, List<Read.Part>> byShard = parts.stream()
                .collect(Collectors.groupingBy(part -> services.bus().shardOf(part.partition())));
        shards = List.copyOf(byShard.keySet());
        ByteBudget budget = new ByteBudget(fetch.minBytes());
        List<Future<?>> reads = new ArrayList<>();
        byShard.forEach((shard, own) -> {
            Read read = new Read(services.isolation(fetch.groupId()), fetch.deadlineMs(), gate, budget, own);
            reads.add(services.bus().ask(shard, read).onSuccess(reply -> {
                reply.results().forEach(result -> {
                    isEmpty &= result.error() == Errors.NONE && result.records().isEmpty();
                    result.records().release();
                });
                // One shard's reply ends the wait.
                end();
            }));
        });
        return Future.join(reads).transform(all -> Future.succeededFuture(all.failed() || !isEmpty));
    }

    /** Releases the waiting reads. */
    void end() {
        shards.forEach(shard -> {
            // Ignore a failure: a shard that has stopped has no waiting read.
            Future<?> unused = services.bus().ask(shard, new ReleaseRead(gate));
        });
    }
}
