// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import io.tailrace.cluster.bus.ByteBudget;
import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.LeaderClaim;
import io.tailrace.cluster.bus.ListOffsets;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.bus.ReadGate;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.protocol.Errors;

/**
 * Searches the newest {@value #MAX_RECORDS} records of a dead letter topic for those that came from one partition, so
 * that a new leader writes no duplicates. Confined to the context of its verticle.
 *
 * <p>The search reads to the end of the log, not only to the high watermark, because the former leader's last dead
 * letters may not be replicated yet.
 */
final class DeadLetterSearch {

    /**
     * How far back the search reads. It must reach past the records that other producers have written since the former
     * leader's last dead letters.
     */
    private static final int MAX_RECORDS = 100_000;

    private static final int READ_BYTES = 1 << 20;
    private static final long WAIT_MS = 5_000;
    private static final long LATEST = -1;
    private static final long EARLIEST = -2;

    private final Context context;
    private final ClusterLog log;
    private final LeaderClaim leadership;
    private final PartitionKey letters;
    private final DeadLetterRecords records;
    private final Set<String> offsets = new HashSet<>();

    DeadLetterSearch(
            Context context, ClusterLog log, LeaderClaim leadership, PartitionKey letters, DeadLetterRecords records) {
        this.context = context;
        this.log = log;
        this.leadership = leadership;
        this.letters = letters;
        this.records = records;
    }

    /** Returns the source offsets of the records that already have a letter. */
    Future<Set<String>> find() {
        return offset(EARLIEST).compose(first -> offset(LATEST)
                .compose(end -> read(Math.max(first, end - MAX_RECORDS), end))
                .map(read -> offsets));
    }

    private Future<Long> offset(long timestamp) {
        ListOffsets asked = new ListOffsets(Isolation.LOG_END, List.of(new ListOffsets.Part(letters, -1, timestamp)));
        return log.ask(letters, asked, Optional.of(leadership)).compose(reply -> {
            ListOffsets.Result result = reply.results().get(0);
            return result.error() == Errors.NONE
                    ? Future.succeededFuture(result.offset())
                    : Future.failedFuture("the dead letter topic cannot be read now: " + result.error());
        });
    }

    private Future<Void> read(long from, long end) {
        if (from >= end) {
            return Future.succeededFuture();
        }
        Read read = new Read(
                Isolation.READ_UNCOMMITTED,
                SteadyClock.nowMs() + WAIT_MS,
                new ReadGate(1),
                new ByteBudget(READ_BYTES),
                List.of(new Read.Part(letters, from, READ_BYTES, -1, -1)));
        return log.ask(letters, read.checked(), Optional.empty()).compose(reply -> {
            Read.Result found = reply.results().get(0);
            if (found.error() != Errors.NONE) {
                found.records().release();
                return Future.failedFuture("the dead letter topic cannot be read now: " + found.error());
            }
            if (found.records().isEmpty()) {
                found.records().release();
                return found.lastStableOffset() >= end
                        ? Future.succeededFuture()
                        : Future.failedFuture("the newest records of the dead letter topic are not committed yet");
            }
            return context.executeBlocking(() -> scan(found), false)
                    .onComplete(any -> found.records().release())
                    .compose(next -> read(next, end));
        });
    }

    /** Returns the next offset to read. */
    private long scan(Read.Result found) {
        offsets.addAll(records.offsetsIn(found));
        long next = 0;
        for (var batch : SlicedBatches.all(found.records()).batches()) {
            next = batch.nextOffset();
        }
        return next;
    }
}
