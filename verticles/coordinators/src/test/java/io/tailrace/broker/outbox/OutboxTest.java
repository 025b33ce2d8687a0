// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.outbox;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.LeaderClaim;
import io.tailrace.cluster.bus.ListOffsets;
import io.tailrace.cluster.bus.LogRequest;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class OutboxTest {
    private static final PartitionKey SOURCE = new PartitionKey(new Uuid(1, 1), "orders", 0);
    private static final PartitionKey TARGET = new PartitionKey(new Uuid(2, 2), "dlq.orders", 0);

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

    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void close() {
        vertx.close().await();
    }

    private Outbox outbox(long committed) {
        return new Outbox(
                vertx.getOrCreateContext(),
                new Log(committed),
                () -> Future.succeededFuture(7L),
                new LeaderClaim(SOURCE, 1));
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
}
