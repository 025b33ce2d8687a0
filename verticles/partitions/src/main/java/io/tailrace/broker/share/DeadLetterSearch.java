// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import io.tailrace.cluster.bus.ByteBudget;
import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.ListOffsets;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.bus.ReadGate;
import io.vertx.core.Future;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.protocol.Errors;

/** Looks for the letters of one partition among the newest {@value #BACK} of its dead letter topic. On the context of its verticle. */
final class DeadLetterSearch {

    /** Other producers may have written since the former leader wrote these letters. */
    private static final int BACK = 100_000;

    private static final int READ_BYTES = 1 << 20;
    private static final long LATEST = -1;
    private static final long EARLIEST = -2;

    private final ShareSurroundings around;
    private final PartitionKey letters;
    private final DeadLetterRecords records;
    private final Set<String> offsets = new HashSet<>();

    DeadLetterSearch(ShareSurroundings around, PartitionKey letters, DeadLetterRecords records) {
        this.around = around;
        this.letters = letters;
        this.records = records;
    }

    /** The source offsets of the records that already have a letter. */
    Future<Set<String>> find() {
        return offset(EARLIEST).compose(first -> offset(LATEST)
                .compose(end -> read(Math.max(first, end - BACK), end))
                .map(read -> offsets));
    }

    private Future<Long> offset(long timestamp) {
        ListOffsets asked =
                new ListOffsets(Isolation.READ_UNCOMMITTED, List.of(new ListOffsets.Part(letters, -1, timestamp)));
        return around.deadLetters().log().ask(letters, asked).compose(reply -> {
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
                0,
                new ReadGate(0),
                new ByteBudget(READ_BYTES),
                List.of(new Read.Part(letters, from, READ_BYTES, -1, -1)));
        return around.deadLetters().log().ask(letters, read).compose(reply -> {
            Read.Result found = reply.results().get(0);
            if (found.error() != Errors.NONE) {
                found.records().release();
                return Future.failedFuture("the dead letter topic cannot be read now: " + found.error());
            }
            if (found.records().isEmpty()) {
                found.records().release();
                return Future.succeededFuture();
            }
            return around.context()
                    .executeBlocking(() -> look(found), false)
                    .onComplete(any -> found.records().release())
                    .compose(next -> read(next, end));
        });
    }

    /** @return where to read on */
    private long look(Read.Result found) {
        offsets.addAll(records.offsetsIn(found));
        long next = 0;
        for (var batch : SlicedBatches.all(found.records()).batches()) {
            next = batch.nextOffset();
        }
        return next;
    }
}
