// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.tailrace.client.internal.consume.AckLedger;
import io.tailrace.client.internal.consume.Claim;
import io.tailrace.client.internal.consume.GroupMember;
import io.tailrace.client.internal.records.RawRecord;
import io.tailrace.client.internal.records.RawRecords;
import io.vertx.core.AsyncResult;
import io.vertx.core.Promise;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/**
 * Reads a group member's records ahead of a processing, within one limit in bytes. It runs only on the subscriber's
 * context. Records come in portions, because a thread switch costs many times more than a record.
 *
 * <p>Any partition may use the first half of the limit. The second half is divided equally, so that stuck partitions
 * leave room for the others: a partition is read while it has less than half of its share, by at most another half.
 */
final class PortionReader implements Intake {

    /** The run that keeps the records. A ledger stands for one assignment of a partition. */
    interface Receiver {

        /** Takes consecutive records of one partition. */
        void add(List<RawRecord> records, AckLedger ledger);

        /** Called after each portion. */
        void advance();

        /** Returns the heap of the partition's unfinished records. */
        long bytes(AckLedger ledger);

        /** Returns true if more records of the partition would be of no use now. */
        boolean hasEnough(AckLedger ledger);

        /** Cancels the work on a partition. It is called before records of a later assignment arrive. */
        void cancel(AckLedger ledger);
    }

    private static final class Source {

        final TopicPartition partition;
        long bytes;
        boolean isHeld;

        Source(TopicPartition partition) {
            this.partition = partition;
        }
    }

    private final GroupMember member;
    private final RecordWork<?, ?> records;
    private final long maxBytes;
    private final Receiver receiver;
    private final Promise<Void> end;
    private final Map<AckLedger, Source> sources = new LinkedHashMap<>();
    private long bytes;
    private int held;
    private boolean isReading;
    private boolean isScheduled;

    /** True from when the common half is full until a quarter of it is free again. */
    private boolean isTight;

    /** @param end completed when the stream ends */
    PortionReader(GroupMember member, RecordWork<?, ?> records, long maxBytes, Receiver receiver, Promise<Void> end) {
        this.member = member;
        this.records = records;
        this.maxBytes = maxBytes;
        this.receiver = receiver;
        this.end = end;
    }

    /** Reads on, as far as there is room. It acts in a later task, which many finished records share. */
    @Override
    public void read() {
        if (!isScheduled && (!isReading || held > 0)) {
            isScheduled = true;
            records.user().runOnContext(later -> {
                isScheduled = false;
                request();
            });
        }
    }

    /** Returns true if the limit keeps further records of this partition out. */
    @Override
    public boolean lacksRoom(Claim ledger) {
        if (isTight) {
            measure();
        }
        return lacksRoom(receiver.bytes((AckLedger) ledger));
    }

    @Override
    public boolean isConfirmed() {
        return member.isConfirmed();
    }

    private boolean lacksRoom(long partitionBytes) {
        return bytes >= maxBytes || isTight && partitionBytes > halfShare();
    }

    private long halfShare() {
        return maxBytes / 4 / Math.max(1, member.partitionCount());
    }

    private void measure() {
        bytes = 0;
        sources.forEach((ledger, source) -> {
            source.bytes = receiver.bytes(ledger);
            bytes += source.bytes;
        });
        isTight = bytes >= (isTight ? maxBytes / 8 * 3 : maxBytes / 2);
    }

    private void request() {
        measure();
        sources.forEach((ledger, source) -> hold(source, lacksRoom(source.bytes) || receiver.hasEnough(ledger)));
        if (!isReading && bytes < maxBytes && !end.future().isComplete()) {
            isReading = true;
            long room = Math.min(maxBytes - bytes, Math.max(halfShare(), maxBytes / 2 - bytes));
            records.bridge().own().runOnContext(there -> member.next(room)
                    .onComplete(next -> records.user().runOnContext(back -> arrived(next))));
        }
    }

    private void hold(Source source, boolean isHeld) {
        if (source.isHeld != isHeld) {
            source.isHeld = isHeld;
            held += isHeld ? 1 : -1;
            records.bridge()
                    .own()
                    .runOnContext(
                            isHeld
                                    ? there -> member.hold(source.partition, source)
                                    : there -> member.release(source.partition, source));
        }
    }

    private void arrived(AsyncResult<List<GroupMember.Delivered>> next) {
        isReading = false;
        if (next.failed()) {
            end.tryFail(next.cause());
        } else if (next.result().isEmpty()) {
            end.tryComplete();
        } else {
            next.result().forEach(some -> add(some.records(), some.ledger()));
            measure();
            receiver.advance();
            read();
        }
    }

    private void add(RawRecords fetched, AckLedger ledger) {
        if (fetched.all().isEmpty() || ledger.isRevoked()) {
            return;
        }
        if (!sources.containsKey(ledger)) {
            Source source = new Source(fetched.origin().partition());
            sources.put(ledger, source);
            ledger.cancelled().onSuccess(lost -> records.user().runOnContext(here -> {
                sources.remove(ledger);
                hold(source, false);
                receiver.cancel(ledger);
                read();
            }));
        }
        receiver.add(
                fetched.all().stream()
                        .map(each -> RawRecord.copy(fetched.origin(), each))
                        .toList(),
                ledger);
    }
}
