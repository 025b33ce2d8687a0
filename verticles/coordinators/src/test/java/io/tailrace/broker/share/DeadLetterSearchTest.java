// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.bus.LeaderClaim;
import io.tailrace.cluster.bus.ListOffsets;
import io.tailrace.cluster.bus.LogRequest;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.share.ShareKey;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class DeadLetterSearchTest {

    private static final PartitionKey SOURCE = new PartitionKey(new Uuid(1, 1), "orders", 0);
    private static final PartitionKey LETTERS = new PartitionKey(new Uuid(2, 2), "dlq.orders", 0);

    /** A log that ends at offset 2 and returns no records. */
    private record Log(long committed) implements ClusterLog {
        @Override
        @SuppressWarnings("unchecked") // each request has its own type of reply
        public <R> Future<R> ask(PartitionKey partition, LogRequest<R> request, Optional<LeaderClaim> sender) {
            if (request instanceof ListOffsets list) {
                long offset = list.parts().getFirst().timestamp() == -1 ? 2 : 0;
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

    private Future<Set<String>> search(long committed) {
        DeadLetterRecords records = new DeadLetterRecords(new ShareKey("g", SOURCE.topicId(), 0), "orders", false, 5);
        return new DeadLetterSearch(
                        vertx.getOrCreateContext(), new Log(committed), new LeaderClaim(SOURCE, 1), LETTERS, records)
                .find();
    }

    /** The uncommitted records may be letters of the former leader. */
    @Test
    void failsWhileTheEndOfTheLogIsNotCommitted() {
        assertThat(search(0).cause()).hasMessageContaining("not committed yet");
    }

    @Test
    void endsAtAGapThatCompactionLeft() {
        assertThat(search(2).result()).isEmpty();
    }
}
