// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.channel.RecvByteBufAllocator;
import io.tailrace.broker.net.Channels;
import io.tailrace.broker.peer.PeerAddress;
import io.tailrace.broker.peer.PeerVerticle;
import io.tailrace.cluster.bus.ReplicaMessage;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetSocket;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries replica messages over dedicated connections to the cluster port, one for each {@link Lane} from a follower to a
 * leader. A connection needs the cluster's secret.
 *
 * <p>A connection has at most one fetch in flight, so at most one response waits in memory for a follower that does not
 * read. If a follower connects again, its older connection of that lane is closed.
 */
public final class LinkReplicaTransport implements ReplicaTransport {

    private static final Logger LOG = LoggerFactory.getLogger(LinkReplicaTransport.class);

    /** Opens and accepts streams at the cluster port. */
    public record Nodes(PeerVerticle peers, IntFunction<Optional<PeerAddress>> addresses) implements ReplicaStreams {

        /** Makes a port tell its node's number of shards. Call this before the port opens. */
        public static void announce(PeerVerticle peers, int shardCount) {
            peers.serve(
                    PeerVerticle.SHARD_COUNT,
                    request -> Future.succeededFuture(Buffer.buffer().appendInt(shardCount)));
        }

        @Override
        public Future<Integer> shardCount(int nodeId, long timeoutMs) {
            return address(nodeId)
                    .compose(to -> peers.call(to, PeerVerticle.SHARD_COUNT, Buffer.buffer(), timeoutMs))
                    .map(response -> response.getInt(0));
        }

        @Override
        public Future<ChannelHandlerContext> connect(
                int nodeId, Lane lane, RecvByteBufAllocator reads, long timeoutMs) {
            // Nodes of 0.8.0 send and expect these two kinds of request.
            return address(nodeId)
                    .compose(to -> lane.equals(Lane.ALL)
                            ? peers.open(to, PeerVerticle.REPLICA, reads, timeoutMs)
                            : peers.open(to, PeerVerticle.REPLICA_LANE, encode(lane), reads, timeoutMs))
                    .map(Nodes::lastHandler);
        }

        private Future<PeerAddress> address(int nodeId) {
            return addresses
                    .apply(nodeId)
                    .map(Future::succeededFuture)
                    .orElseGet(() -> Future.failedFuture("the address of node " + nodeId + " is unknown"));
        }

        private static Buffer encode(Lane lane) {
            return Buffer.buffer()
                    .appendInt(lane.divisor())
                    .appendInt(lane.count())
                    .appendInt(lane.index());
        }

        @Override
        public void accept(Function<Lane, EventLoop> loops, BiConsumer<ChannelHandlerContext, Lane> acceptor) {
            peers.serveStreams(PeerVerticle.REPLICA, socket -> acceptor.accept(lastHandler(socket), Lane.ALL));
            peers.serveStreams(PeerVerticle.REPLICA_LANE, (socket, request) -> {
                ChannelHandlerContext stream = lastHandler(socket);
                Lane lane;
                try {
                    lane = new Lane(request.getInt(0), request.getInt(4), request.getInt(8));
                } catch (IndexOutOfBoundsException | IllegalArgumentException malformed) {
                    LOG.warn("refused a lane from {}: {}", socket.remoteAddress(), malformed.getMessage());
                    ChannelFuture unused = stream.close();
                    return;
                }
                Channels.moveStream(stream, loops.apply(lane), moved -> acceptor.accept(moved, lane));
            });
        }

        @Override
        public EventLoop acceptLoop() {
            return peers.eventLoop();
        }

        @Override
        public void stopAccepting() {
            peers.endStreams(PeerVerticle.REPLICA);
            peers.endStreams(PeerVerticle.REPLICA_LANE);
        }

        private static ChannelHandlerContext lastHandler(NetSocket socket) {
            return ((NetSocketInternal) socket).channelHandlerContext();
        }
    }

    private record LinkKey(int leaderId, Lane lane) {}

    private final Vertx vertx;
    private final ReplicaStreams streams;
    private final Map<LinkKey, LeaderLink> leaders = new ConcurrentHashMap<>();

    /** The server of each lane, by its index. */
    private final List<FollowerLink.Server> servers = new CopyOnWriteArrayList<>();

    private final Followers followers = new Followers();

    public LinkReplicaTransport(Vertx vertx, ReplicaStreams streams) {
        this.vertx = vertx;
        this.streams = streams;
    }

    @Override
    public Future<Integer> shardCount(int nodeId) {
        return streams.shardCount(nodeId, LeaderLink.DIAL_TIMEOUT_MS);
    }

    @Override
    public Future<Answer> fetch(int leaderId, Lane lane, ReplicaMessage.Fetch request, long timeoutMs) {
        return leaders.computeIfAbsent(
                        new LinkKey(leaderId, lane),
                        key -> new LeaderLink(vertx, streams, leaderId, lane, LeaderLink.MAX_CONNECTION_BYTES))
                .fetch(request, timeoutMs);
    }

    @Override
    public void release(int leaderId, Lane lane, ReplicaMessage.Release release) {
        LeaderLink leader = leaders.get(new LinkKey(leaderId, lane));
        if (leader != null) {
            leader.release(release);
        }
    }

    @Override
    public void close(int leaderId, Lane lane) {
        LeaderLink leader = leaders.remove(new LinkKey(leaderId, lane));
        if (leader != null) {
            leader.close();
        }
    }

    @Override
    public Future<Service> serve(
            int laneIndex,
            BiFunction<Lane, ReplicaMessage.Fetch, Future<Answer>> fetches,
            Consumer<ReplicaMessage.Release> releases) {
        EventLoop loop = laneIndex == 0
                ? streams.acceptLoop()
                : Lane.nextLoop(
                        vertx,
                        servers.stream()
                                .map(it -> it.context().nettyEventLoop())
                                .toList());
        ContextInternal serving = ((ContextInternal) vertx.getOrCreateContext())
                .toBuilder().withEventLoop(loop).build();
        servers.add(laneIndex, new FollowerLink.Server(serving, fetches, releases));
        if (laneIndex == 0) {
            streams.accept(this::loopOf, this::onStream);
        }
        return Future.succeededFuture(() -> end(serving));
    }

    private EventLoop loopOf(Lane lane) {
        return lane.index() < servers.size()
                ? servers.get(lane.index()).context().nettyEventLoop()
                : streams.acceptLoop();
    }

    private void onStream(ChannelHandlerContext stream, Lane lane) {
        if (lane.index() < servers.size()) {
            followers.add(stream, lane, servers.get(lane.index()));
        } else {
            ChannelFuture unused = stream.close(); // this node is starting, or has restarted with fewer shards
        }
    }

    /**
     * Stops accepting fetches from followers. Each connection does so on its own event loop; the returned future
     * completes on the given context when all have.
     */
    private Future<?> end(Context context) {
        streams.stopAccepting();
        Promise<Void> ended = ((ContextInternal) context).promise();
        followers.end().onComplete(done -> ended.complete());
        return ended.future();
    }

    /** The connections of followers. */
    private static final class Followers implements FollowerLink.Listener {

        private final List<FollowerLink> open = new CopyOnWriteArrayList<>();
        private volatile boolean ended;

        void add(ChannelHandlerContext stream, Lane lane, FollowerLink.Server server) {
            FollowerLink link = new FollowerLink(stream, lane, server, this);
            open.add(link);
            if (ended) {
                link.close(); // the connection was accepted during the shutdown
            }
        }

        Future<?> end() {
            ended = true;
            return Future.join(open.stream().map(FollowerLink::end).toList());
        }

        @Override
        public void onFollowerIdentified(FollowerLink link) {
            open.stream().filter(it -> it.isReplacedBy(link)).forEach(FollowerLink::close);
        }

        @Override
        public void onClosed(FollowerLink link) {
            open.remove(link);
        }
    }
}
