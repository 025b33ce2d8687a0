// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.Call;
import io.tailrace.cluster.bus.Append;
import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.LeaderClaim;
import io.tailrace.cluster.bus.ListOffsets;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ImageBuilder;
import io.tailrace.cluster.metadata.MetadataRecord.TopicCreated;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.PartitionImage;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.ReplyException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The leader of a dead letter topic fences the former leader of the source partition. */
final class NodeCallVerticleTest {

    private static final PartitionKey SOURCE = new PartitionKey(new Uuid(1, 1), "orders", 0);
    private static final PartitionKey LETTERS = new PartitionKey(new Uuid(2, 2), "dlq.orders", 0);
    private static final PartitionImage LED =
            PartitionImage.created(0, List.of(1, 2)).withLeader(2);
    private static final long COMMITTED = 7;
    private static final long LOG_END = 9;

    private record Fixed(ClusterImage image) implements MetadataView {
        @Override
        public void onChange(Consumer<ClusterImage> listener) {}
    }

    private final Vertx vertx = Vertx.vertx();
    private final MetadataView metadata = new Fixed(ImageBuilder.apply(
            ClusterImage.empty("c"), List.of(new TopicCreated("orders", SOURCE.topicId(), List.of(LED), Map.of()))));
    private final Bus bus = new Bus(vertx, 1, 1);
    private final NodeCalls calls = new NodeCalls(vertx, metadata);

    /** Appends that wait, as under back-pressure, until a look-up of the committed end. */
    private final List<Call<?>> held = new ArrayList<>();

    private volatile boolean holdsAppends;
    private long logEnd = LOG_END;

    @BeforeEach
    void start() {

        Call.Replies replies = new Call.Replies();
        bus.serveLog(0, call -> {
                    if (call.request() instanceof Append && holdsAppends) {
                        held.add(call);
                        return;
                    }
                    if (call.request() instanceof ListOffsets list && list.isolation() == Isolation.READ_COMMITTED) {
                        held.forEach(append -> replies.reply(
                                append,
                                new Append.Reply(
                                        List.of(new Append.Result(Errors.NONE, logEnd++, -1, 0, List.of(), null)))));
                        held.clear();
                    }
                    replies.reply(
                            call,
                            call.request() instanceof ListOffsets list
                                    ? end(list.isolation() == Isolation.LOG_END ? logEnd : COMMITTED)
                                    : new Append.Reply(
                                            List.of(new Append.Result(Errors.NONE, LOG_END, -1, 0, List.of(), null))));
                    replies.flush();
                })
                .completion()
                .await();
        vertx.deployVerticle(new NodeCallVerticle(1, bus, calls, metadata), NodeCallVerticle.options())
                .await();
    }

    private static ListOffsets.Reply end(long offset) {
        return new ListOffsets.Reply(List.of(new ListOffsets.Result(Errors.NONE, -1, offset, 0)));
    }

    @AfterEach
    void stop() {
        vertx.close().await();
    }

    private static Optional<LeaderClaim> sender(int epochsAhead) {
        return Optional.of(new LeaderClaim(SOURCE, LED.leaderEpoch() + epochsAhead));
    }

    private Errors write(Optional<LeaderClaim> sender) {
        NodeCall call = new NodeCall.Write(LETTERS, ByteBuffer.allocate(1), 1_000, sender);
        return ((NodeCall.Written) calls.ask(1, call, 60_000).await()).error();
    }

    private NodeCall.Located locate(Optional<LeaderClaim> sender) {
        return (NodeCall.Located)
                calls.ask(1, new NodeCall.Locate(LETTERS, -1, sender), 60_000).await();
    }

    @Test
    void rejectsTheWriteOfAFormerLeader() {
        assertThat(write(sender(-1))).isEqualTo(Errors.FENCED_LEADER_EPOCH);
        assertThat(write(sender(0))).isEqualTo(Errors.NONE);
        assertThat(write(Optional.empty())).isEqualTo(Errors.NONE);
    }

    @Test
    void rejectsALookupWhileTheFormerLeaderCanStillWrite() {
        assertThat(locate(sender(1)).error()).isEqualTo(Errors.UNKNOWN_LEADER_EPOCH);
    }

    /** Listeners and the gateway tell their clients to retry after a {@link ReplyException}, and take any other for a bug. */
    @Test
    void aNodeWhoseApisHaveNotStartedCountsAsUnreachable() {
        for (int sender : List.of(1, 2)) {
            Future<?> response =
                    new NodeApis(sender, bus, calls).ask(1, NodeApis.NODE, "", (short) 0, new ListGroupsRequestData());

            assertThatThrownBy(response::await)
                    .isInstanceOf(ReplyException.class)
                    .hasMessageContaining("no receiver");
        }
    }

    @Test
    void showsUncommittedRecordsOnlyToALeader() {
        assertThat(locate(sender(0)).offset()).isEqualTo(LOG_END);
        assertThat(locate(Optional.empty()).offset()).isEqualTo(COMMITTED);
    }

    @Test
    void aLeadersLookupDoesNotOvertakeAWriteThatWaitsInTheShard() {
        holdsAppends = true;
        Future<?> written = calls.ask(1, new NodeCall.Write(LETTERS, ByteBuffer.allocate(1), 1_000, sender(0)), 60_000);
        Future<?> located = calls.ask(1, new NodeCall.Locate(LETTERS, -1, sender(0)), 60_000);
        locate(Optional.empty());

        written.await();
        assertThat(((NodeCall.Located) located.await()).offset()).isEqualTo(LOG_END + 1);
    }
}
