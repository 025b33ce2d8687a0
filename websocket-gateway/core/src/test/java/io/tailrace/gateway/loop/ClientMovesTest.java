// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ImageBuilder;
import io.tailrace.cluster.metadata.Lease;
import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.gateway.presence.Audience;
import io.tailrace.gateway.session.ClientFrame;
import io.tailrace.gateway.session.MoveRequest;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Nodes on one event bus. A stop may take an hour here, so one that waits needlessly fails its test. */
@Timeout(120)
final class ClientMovesTest {

    private static final long HOUR_MS = 3_600_000;

    private final Vertx vertx = Vertx.vertx();
    private final BlockingQueue<String> events = new LinkedBlockingQueue<>();
    private volatile ClusterImage image = ClusterImage.empty("c");

    private final class Node implements MetadataView {
        private final Context loop = ((VertxInternal) vertx).createEventLoopContext();
        private final PingTimer connections = new PingTimer(vertx, 100, HOUR_MS);
        private final ClientMoves moves;
        private volatile boolean hasLease = true;
        private volatile boolean isLossShared;
        private volatile List<Integer> voters = List.of(1, 2, 3);

        Node(int id) {
            image = ImageBuilder.apply(
                    image,
                    List.of(new MetadataRecord.BrokerRegistered(
                            id, id, Uuid.ONE_UUID, List.of(), Optional.empty(), false)));
            Audience audience = new Audience(vertx, id, this);
            moves = new ClientMoves(vertx, id, this, audience, true);
            moves.add(loop, connections);
            while (audience.load(id).otherwiseEmpty().await() == null) {
                Thread.onSpinWait(); // until it has registered on the bus
            }
        }

        @Override
        public ClusterImage image() {
            return image;
        }

        @Override
        public void onChange(Consumer<ClusterImage> listener) {}

        @Override
        public List<Integer> voters() {
            return voters;
        }

        @Override
        public Lease lease() {
            return hasLease ? Lease.HELD : isLossShared ? Lease.LOST_BY_MOST : Lease.LOST;
        }

        Page connect(boolean isMovable) {
            Page page = new Page(this, isMovable);
            CompletableFuture.runAsync(() -> connections.add(page), task -> loop.runOnContext(here -> task.run()))
                    .join();
            return page;
        }
    }

    private final class Page implements KeepAliveConnection {
        private final Node node;
        private final boolean isMovable;

        Page(Node node, boolean isMovable) {
            this.node = node;
            this.isMovable = isMovable;
        }

        @Override
        public void pingTimer(long nowMs) {}

        @Override
        public void drain(long afterMs) {
            node.connections.remove(this);
            events.add("closed");
        }

        @Override
        public boolean canMove(MoveRequest.Reason reason) {
            return isMovable;
        }

        @Override
        public void move(MoveRequest request) {
            events.add(request.reason().text());
        }

        void leave() {
            node.loop.runOnContext(here -> node.connections.remove(this));
        }
    }

    @AfterEach
    void close() {
        vertx.close().await();
    }

    @Test
    void aNodeWithoutPeersOrClientsStopsAtOnce() {
        Node alone = new Node(1);
        alone.connect(true);
        assertThat(alone.moves.evacuate(HOUR_MS).succeeded()).isTrue();
        assertThat(new Node(2).moves.evacuate(HOUR_MS).succeeded()).isTrue();
    }

    @Test
    void aStopWaitsForTheClientsThatCanMoveIncludingLateOnes() throws Exception {
        Node node = List.of(new Node(1), new Node(2)).getFirst();
        node.connect(false);
        Page first = node.connect(true);
        Future<Void> stopped = node.moves.evacuate(HOUR_MS);
        assertThat(List.of(events.take(), events.take())).containsExactly("stopping", "closed");
        Page late = node.connect(true);
        first.leave();
        assertThat(events.take()).isEqualTo("stopping");
        assertThat(stopped.isComplete()).isFalse();
        late.leave();
        stopped.await();
        assertThat(events).isEmpty();
    }

    @Test
    void moreTimeLowersTheRateOfMovesForAnyNumberOfClients() {
        assertThat(NodeClients.Pace.of(300, 10_000)).isEqualTo(new NodeClients.Pace(1, 10));
        assertThat(NodeClients.Pace.of(300, 40_000)).isEqualTo(new NodeClients.Pace(1, 40));
        assertThat(NodeClients.Pace.of(300, HOUR_MS)).isEqualTo(new NodeClients.Pace(1, 100));
        assertThat(NodeClients.Pace.of(50_000, 10_000)).isEqualTo(new NodeClients.Pace(50, 10));
        assertThat(NodeClients.Pace.of(50_000, 40_000)).isEqualTo(new NodeClients.Pace(50, 40));
        assertThat(NodeClients.Pace.of(300, 0)).isEqualTo(new NodeClients.Pace(300, 10));
    }

    @Test
    void aClientThatStaysDoesNotPreventTheStop() {
        Node node = List.of(new Node(1), new Node(2)).getFirst();
        node.connect(true);
        node.moves.evacuate(100).await();
    }

    @Test
    void nodesThatStopTogetherDoNotWaitForTheirClients() {
        List<Node> nodes = List.of(new Node(1), new Node(2));
        nodes.forEach(it -> it.connect(true));
        Future.all(nodes.stream().map(it -> it.moves.evacuate(HOUR_MS)).toList())
                .await();
    }

    @Test
    void clientsLeaveANodeWithoutALeaseUnlessMostLackOne() throws Exception {
        Node node = List.of(new Node(1), new Node(2)).getFirst();
        node.isLossShared = true;
        node.hasLease = false;
        node.connect(true);
        assertThat(node.moves.wantsClients()).isTrue();
        node.isLossShared = false;
        assertThat(events.take()).isEqualTo("isolated");
    }

    @Test
    void theSurvivorOfTwoVotersKnowsThatNoNodeIsHealthier() {
        Node node = new Node(1);
        node.hasLease = false;
        new Node(2).moves.evacuate(0).await();
        assertThat(node.moves.mayHaveHealthyPeer().await())
                .as("one of three voters")
                .isTrue();

        node.voters = List.of(1, 2);
        assertThat(node.moves.mayHaveHealthyPeer().await()).isFalse();

        node.voters = List.of(2);
        assertThat(node.moves.mayHaveHealthyPeer().await()).as("an observer").isTrue();
    }

    @Test
    void onlyAnotherHealthyNodeWithRoomAcceptsAClient() {
        Node node = new Node(1);
        node.connect(true);
        node.connect(true);
        assertThat(node.moves.accepts(new ClientFrame.Moving(2, 2))).isTrue();
        assertThat(node.moves.accepts(new ClientFrame.Moving(2, 1))).isFalse();
        assertThat(node.moves.accepts(new ClientFrame.Moving(1, 2))).isFalse();
        node.hasLease = false;
        assertThat(node.moves.accepts(new ClientFrame.Moving(2, 2))).isFalse();
    }
}
