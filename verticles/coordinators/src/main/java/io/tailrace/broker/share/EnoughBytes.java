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

/** Waits until the logs have as much as a member wants to get at once, or its time is over. On the context of its verticle. */
final class EnoughBytes {

    private final ShareSurroundings around;
    private final ShareCall.Fetch fetch;
    private final ReadGate gate;
    private List<Integer> shards = List.of();
    private boolean isNothingThere = true;

    EnoughBytes(ShareSurroundings around, ShareCall.Fetch fetch) {
        this.around = around;
        this.fetch = fetch;
        this.gate = new ReadGate(fetch.minBytes());
    }

    /**
     * Never fails: what is wrong shows when the records are read.
     *
     * @return whether there is something to read; a shard also answers when the partition changes in other ways
     */
    Future<Boolean> await(List<Read.Part> parts) {
        Map<Integer, List<Read.Part>> byShard = parts.stream()
                .collect(Collectors.groupingBy(part -> around.bus().shardOf(part.partition())));
        shards = List.copyOf(byShard.keySet());
        ByteBudget budget = new ByteBudget(fetch.minBytes());
        List<Future<?>> reads = new ArrayList<>();
        byShard.forEach((shard, own) -> {
            Read read = new Read(around.isolation(fetch.groupId()), fetch.deadlineMs(), gate, budget, own);
            reads.add(around.bus().ask(shard, read).onSuccess(reply -> {
                reply.results().forEach(result -> {
                    isNothingThere &=
                            result.error() == Errors.NONE && result.records().isEmpty();
                    result.records().release();
                });
                // One shard is enough to know.
                end();
            }));
        });
        return Future.join(reads).transform(all -> Future.succeededFuture(all.failed() || !isNothingThere));
    }

    /** The fetch no longer waits. */
    void end() {
        shards.forEach(shard -> {
            // A shard that is gone holds nothing.
            Future<?> unused = around.bus().ask(shard, new ReleaseRead(gate));
        });
    }
}
