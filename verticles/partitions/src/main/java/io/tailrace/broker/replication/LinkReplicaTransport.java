// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.channel.RecvByteBufAllocator;
import io.tailrace.broker.peer.PeerAddress;
import io.tailrace.broker.peer.PeerVerticle;
import io.tailrace.cluster.bus.ReplicaMessage;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetSocket;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;

/**
 * Carries replica messages over dedicated connections to the cluster port, one from each follower to each of its
 * leaders. A connection needs the cluster's secret.
 *
 * <p>A connection has at most one fetch in flight, so at most one response waits in memory for a follower that does not
 * read. If a follower connects again, its older connection is closed.
 */
public final class LinkReplicaTransport implements ReplicaTransport {

    /** Opens and accepts streams at the cluster port. */
    public record Nodes(PeerVerticle peers, IntFunction<Optional<PeerAddress>> addresses) implements ReplicaStreams {

        @Override
        public Future<ChannelHandlerContext> connect(int nodeId, RecvByteBufAllocator reads, long timeoutMs) {
            return addresses
                    .apply(nodeId)
                    .map(to -> peers.open(to, PeerVerticle.REPLICA, reads, timeoutMs)
                            .map(Nodes::lastHandler))
                    .orElseGet(() -> Future.failedFuture("the address of node " + nodeId + " is unknown"));
        }

        @Override
        public void accept(Consumer<ChannelHandlerContext> acceptor) {
            peers.serveStreams(PeerVerticle.REPLICA, socket -> acceptor.accept(lastHandler(socket)));
        }

        @Override
        public EventLoop acceptLoop() {
            return peers.eventLoop();
        }

        @Override
        public void stopAccepting() {
            peers.endStreams(PeerVerticle.REPLICA);
        }

        private static ChannelHandlerContext lastHandler(NetSocket socket) {
            return ((NetSocketInternal) socket).channelHandlerContext();
        }
    }

    private final Vertx vertx;
    private final ReplicaStreams streams;
    private final Map<Integer, LeaderLink> leaders = new HashMap<>();
    private final Followers followers = new Followers();

    public LinkReplicaTransport(Vertx vertx, ReplicaStreams streams) {
        this.vertx = vertx;
        this.streams = streams;
    }

    @Override
    public Future<Answer> fetch(int leaderId, ReplicaMessage.Fetch request, long timeoutMs) {
        return leaders.computeIfAbsent(leaderId, id -> new LeaderLink(vertx, streams, id))
                .fetch(request, timeoutMs);
    }

    @Override
    public void release(int leaderId, ReplicaMessage.Release release) {
        LeaderLink leader = leaders.get(leaderId);
        if (leader != null) {
            leader.release(release);
        }
    }

    @Override
    public Future<Service> serve(
            int nodeId,
            Function<ReplicaMessage.Fetch, Future<Answer>> fetches,
            Consumer<ReplicaMessage.Release> releases) {
        ContextInternal serving = ((ContextInternal) vertx.getOrCreateContext())
                .toBuilder().withEventLoop(streams.acceptLoop()).build();
        FollowerLink.Server server = new FollowerLink.Server(serving, fetches, releases);
        streams.accept(stream -> followers.add(stream, server));
        return Future.succeededFuture(() -> end(server.context()));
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

        private final Set<FollowerLink> open = ConcurrentHashMap.newKeySet();
        private final Map<Integer, FollowerLink> newest = new ConcurrentHashMap<>();
        private volatile boolean ended;

        void add(ChannelHandlerContext stream, FollowerLink.Server server) {
            FollowerLink link = new FollowerLink(stream, server, this);
            open.add(link);
            if (ended) {
                link.close(); // the connection was accepted during the shutdown
            }
        }

        Future<?> end() {
            ended = true;
            return Future.join(List.copyOf(open).stream().map(FollowerLink::end).toList());
        }

        @Override
        public void onFollowerIdentified(int followerId, FollowerLink link) {
            FollowerLink before = newest.put(followerId, link);
            if (before != null) {
                before.close();
            }
        }

        @Override
        public void onClosed(FollowerLink link) {
            open.remove(link);
            newest.values().remove(link);
        }
    }
}
