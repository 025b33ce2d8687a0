// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.tailrace.client.internal.consume.AckLedger;
import io.tailrace.client.internal.consume.GroupMember;
import io.tailrace.client.internal.records.RawRecord;
import io.tailrace.client.internal.records.RawRecords;
import io.vertx.core.AsyncResult;
import io.vertx.core.Promise;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * Reads a group member's records for a {@link BatchRun} or a {@link TransactedRun}. Each {@link #read} gets one
 * portion: the records that are decompressed at a time. It runs only on the subscriber's context.
 */
final class PortionReader {

    private final GroupMember member;
    private final RecordWork<?, ?> records;
    private final BiConsumer<List<RawRecord>, AckLedger> receiver;
    private final Promise<Void> end;
    private final Runnable arrival;
    private boolean isReading;

    /**
     * @param receiver gets consecutive records of one partition
     * @param end completed when the stream ends
     * @param arrival called after each portion
     */
    PortionReader(
            GroupMember member,
            RecordWork<?, ?> records,
            BiConsumer<List<RawRecord>, AckLedger> receiver,
            Promise<Void> end,
            Runnable arrival) {
        this.member = member;
        this.records = records;
        this.receiver = receiver;
        this.end = end;
        this.arrival = arrival;
    }

    /** Requests the next portion, unless a request is already running. */
    void read() {
        if (!isReading) {
            isReading = true;
            records.bridge().own().runOnContext(there -> member.next()
                    .onComplete(next -> records.user().runOnContext(back -> arrived(next))));
        }
    }

    private void arrived(AsyncResult<List<GroupMember.Delivered>> next) {
        isReading = false;
        if (next.failed()) {
            end.tryFail(next.cause());
        } else if (next.result().isEmpty()) {
            end.tryComplete();
        } else {
            for (GroupMember.Delivered some : next.result()) {
                RawRecords.Origin origin = some.records().origin();
                receiver.accept(
                        some.records().all().stream()
                                .map(each -> RawRecord.copy(origin, each))
                                .toList(),
                        some.ledger());
            }
            arrival.run();
        }
    }
}
