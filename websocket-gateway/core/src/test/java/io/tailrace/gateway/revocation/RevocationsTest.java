// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.revocation;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.bus.DescribePartitions;
import io.tailrace.cluster.bus.ListOffsets;
import io.tailrace.cluster.bus.LogRequest;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ImageBuilder;
import io.tailrace.cluster.metadata.Lease;
import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.gateway.access.Stamp;
import io.tailrace.gateway.access.Token;
import io.tailrace.gateway.log.LogShards;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** When a node may rely on the revocations that it knows. Retention has emptied the log, which ends at offset 5. */
@Tag("slow")
final class RevocationsTest implements MetadataView, LogShards {

    private static final long END = 5;
    private static final long STEP_MS = 5_000;

    private final Vertx vertx = Vertx.vertx();
    private final AtomicLong nowMs = new AtomicLong();
    private volatile ClusterImage image = ClusterImage.empty("a");
    private volatile Lease lease = Lease.HELD;
    private volatile Errors error = Errors.NONE;
    private Revocations revocations;

    @AfterEach
    void stop() {
        revocations.close();
        vertx.close().await();
    }

    private void start() {
        revocations = new Revocations(vertx, this, this, any -> Future.failedFuture("unused"), nowMs::get);
        while (!revocations.isLoaded()) {
            revocations.catchUp().await();
        }
    }

    private void setLeader(int node) {
        image = ImageBuilder.apply(
                ClusterImage.empty("a"),
                List.of(new MetadataRecord.TopicCreated(
                        Token.REVOCATIONS_TOPIC,
                        Uuid.ONE_UUID,
                        List.of(PartitionImage.created(0, List.of(1)).withLeader(node)),
                        Map.of())));
    }

    private boolean isCurrentAfter(long durationMs) {
        for (long ms = 0; ms < durationMs; ms += STEP_MS) {
            nowMs.addAndGet(STEP_MS);
            revocations.confirm().await();
        }
        return revocations.isCurrent();
    }

    @Test
    void aNodeWithoutALeaseGivesUpAlthoughItKnowsNoTopic() {
        start();
        assertThat(isCurrentAfter(2 * Revocations.MAX_AGE_MS)).isTrue();
        lease = Lease.LOST;
        assertThat(isCurrentAfter(Revocations.MAX_AGE_MS)).isTrue();
        assertThat(isCurrentAfter(STEP_MS)).isFalse();
        lease = Lease.HELD;
        assertThat(isCurrentAfter(STEP_MS)).isTrue();
    }

    @Test
    void aNodeThatCannotReachTheLeaderGivesUpUntilItHasReadTheLog() {
        setLeader(1);
        start();
        error = Errors.NOT_LEADER_OR_FOLLOWER;
        assertThat(isCurrentAfter(Revocations.MAX_AGE_MS)).isTrue();
        assertThat(isCurrentAfter(STEP_MS)).isFalse();
        setLeader(PartitionImage.NO_LEADER);
        assertThat(isCurrentAfter(STEP_MS)).isFalse();
        setLeader(1);
        error = Errors.NONE;
        assertThat(isCurrentAfter(STEP_MS)).isTrue();
    }

    @Test
    void anOfflineLogLogsNobodyOut() {
        setLeader(1);
        start();
        setLeader(PartitionImage.NO_LEADER);
        assertThat(isCurrentAfter(2 * Revocations.MAX_AGE_MS)).isTrue();
    }

    @Test
    void aTokenThatIsOlderThanTheStartOfTheLogIsRevoked() {
        setLeader(1);
        start();
        Token token = RevokedTokensTest.token(1);
        assertThat(revocations.isRevoked(token.withStamp(new Stamp(END - 1, 0, 0))))
                .isTrue();
        assertThat(revocations.isRevoked(revocations.stamp(token))).isFalse();
    }

    @Override
    public ClusterImage image() {
        return image;
    }

    @Override
    public Lease lease() {
        return lease;
    }

    @Override
    public void onChange(Consumer<ClusterImage> listener) {}

    @Override
    @SuppressWarnings("unchecked") // the reply of a ListOffsets
    public <R> Future<R> ask(PartitionKey partition, LogRequest<R> request) {
        return request instanceof ListOffsets
                ? Future.succeededFuture((R) new ListOffsets.Reply(List.of(new ListOffsets.Result(error, -1, END, 0))))
                : Promise.<R>promise().future();
    }

    @Override
    public Future<Map<Integer, List<DescribePartitions.Reply>>> describe() {
        return Future.succeededFuture(Map.of());
    }
}
