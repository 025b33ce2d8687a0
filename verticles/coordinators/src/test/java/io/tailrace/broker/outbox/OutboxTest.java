// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.outbox;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.bus.Append;
import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.LeaderClaim;
import io.tailrace.cluster.bus.ListOffsets;
import io.tailrace.cluster.bus.LogRequest;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.log.LogRead;
import io.tailrace.log.LogSlice;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class OutboxTest {
    private static final PartitionKey SOURCE = new PartitionKey(new Uuid(1, 1), "orders", 0);
    private static final PartitionKey TARGET = new PartitionKey(new Uuid(2, 2), "dlq.orders", 0);
    private static final SimpleRecord RECORD = new SimpleRecord(new byte[1]);

    /** A log that ends at offset 2 and returns no records. */
    private record Log(long committed) implements ClusterLog {
        @Override
        @SuppressWarnings("unchecked") // each request has its own type of reply
        public <R> Future<R> ask(PartitionKey partition, LogRequest<R> request, Optional<LeaderClaim> sender) {
            if (request instanceof ListOffsets list) {
                long end = list.isolation() == Isolation.LOG_END ? 2 : committed;
                long offset = list.parts().getFirst().timestamp() == -1 ? end : 0;
                return Future.succeededFuture(
                        (R) new ListOffsets.Reply(List.of(new ListOffsets.Result(Errors.NONE, -1, offset, 0))));
            }
            return Future.succeededFuture(
                    (R) new Read.Reply(List.of(Read.Result.nothing(committed, committed, 0, true))));
        }
    }

    /** A log with one batch of two records from producer 7. It rejects every write as out of order. */
    private record WrittenLog() implements ClusterLog {
        @Override
        @SuppressWarnings("unchecked") // each request has its own type of reply
        public <R> Future<R> ask(PartitionKey partition, LogRequest<R> request, Optional<LeaderClaim> sender) {
            if (request instanceof Append) {
                return Future.succeededFuture(
                        (R) new Append.Reply(List.of(Append.Result.refused(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER))));
            }
            if (request instanceof ListOffsets) {
                return new Log(2).ask(partition, request, sender);
            }
            ByteBuffer batch = MemoryRecords.withIdempotentRecords(Compression.NONE, 7, (short) 0, 0, RECORD, RECORD)
                    .buffer();
            var records = new LogRead.Records(List.of(new LogSlice.OfMemory(batch, () -> {})), batch.remaining(), 0, 2);
            return Future.succeededFuture(
                    (R) new Read.Reply(List.of(new Read.Result(Errors.NONE, records, 2, 2, 0, List.of(), null))));
        }
    }

    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void close() {
        vertx.close().await();
    }

    private Outbox outbox(long committed) {
        return outbox(new Log(committed));
    }

    private Outbox outbox(ClusterLog log) {
        return new Outbox(
                vertx.getOrCreateContext(), log, () -> Future.succeededFuture(7L), new LeaderClaim(SOURCE, 1));
    }

    /** The uncommitted records may be those of the former leader. */
    @Test
    void aSearchFailsWhileTheEndOfTheLogIsNotCommitted() {
        assertThat(outbox(0).search(TARGET, 0, batch -> true).cause()).hasMessageContaining("not committed yet");
    }

    @Test
    void aSearchEndsAtAGapThatCompactionLeft() {
        assertThat(outbox(2).search(TARGET, 0, batch -> true).result()).isEqualTo(new Outbox.SearchResult(false, 2));
    }

    @Test
    void aSlotBeginsBelowTheRecordsThatMayBeTruncated() {
        assertThat(outbox(1).reserve(TARGET).await()).isEqualTo(new Outbox.Slot(TARGET, 1, 7, 0));
    }

    /** A write timed out but was stored, and one of its two schedules was cancelled before the retry. */
    @Test
    void aShorterRetrySucceedsOnlyIfTheFirstAttemptWasStored() {
        Outbox outbox = outbox(new WrittenLog());
        Append.Result stored = outbox.writeOrFind(new Outbox.Slot(TARGET, 0, 7, 0), List.of(RECORD))
                .await();
        Append.Result missing = outbox.writeOrFind(new Outbox.Slot(TARGET, 0, 7, 5), List.of(RECORD))
                .await();

        assertThat(stored.error()).isEqualTo(Errors.NONE);
        assertThat(missing.error()).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    }
}
