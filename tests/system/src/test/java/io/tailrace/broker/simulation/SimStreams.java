// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.channel.RecvByteBufAllocator;
import io.tailrace.broker.replication.Lane;
import io.tailrace.broker.replication.ReplicaStreams;
import io.tailrace.broker.simulation.platform.Network;
import io.tailrace.broker.simulation.platform.SimChannel;
import io.tailrace.broker.simulation.platform.SimProcess;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** The replication streams of one node, over the simulated network. */
final class SimStreams implements ReplicaStreams {

    private static final long STALL_TIMEOUT_MS = 30_000;

    private final SimCluster cluster;
    private final SimProcess process;
    private final VertxInternal vertx;
    private final EventLoop acceptLoop;
    private final int shardCount;
    private Function<Lane, EventLoop> loops;
    private BiConsumer<ChannelHandlerContext, Lane> acceptor;

    SimStreams(SimCluster cluster, SimProcess process, VertxInternal vertx, int shardCount) {
        this.shardCount = shardCount;
        this.cluster = cluster;
        this.process = process;
        this.vertx = vertx;
        this.acceptLoop = vertx.nettyEventLoopGroup().next();
    }

    @Override
    public Future<Integer> shardCount(int nodeId, long timeoutMs) {
        SimStreams server = cluster.host(nodeId).orElseThrow().node().streams();
        Network.Socket socket = cluster.network.connect(process, server.process, STALL_TIMEOUT_MS);
        Promise<Integer> response = vertx.getOrCreateContext().promise();
        socket.onClosed(() -> response.tryFail("node " + nodeId + " has refused the connection"));
        socket.send(
                0,
                () -> server.acceptLoop.execute(
                        () -> socket.peer().send(0, () -> response.tryComplete(server.shardCount))));
        return response.future().timeout(timeoutMs, TimeUnit.MILLISECONDS).onComplete(done -> socket.close());
    }

    @Override
    public Future<ChannelHandlerContext> connect(int nodeId, Lane lane, RecvByteBufAllocator reads, long timeoutMs) {
        ContextInternal caller = vertx.getOrCreateContext();
        SimStreams server = cluster.host(nodeId).orElseThrow().node().streams();
        Network.Socket socket = cluster.network.connect(process, server.process, STALL_TIMEOUT_MS);
        SimChannel channel = SimChannel.pair(socket);
        Promise<Void> accepted = caller.promise();
        socket.onClosed(() -> accepted.tryFail("node " + nodeId + " has refused the connection"));
        socket.send(0, () -> {
            EventLoop loop = server.loops == null ? server.acceptLoop : server.loops.apply(lane);
            loop.execute(() -> {
                if (server.acceptor == null) {
                    socket.peer().close();
                } else {
                    server.acceptor.accept(channel.peer().open(loop), lane);
                    socket.peer().send(0, accepted::tryComplete);
                }
            });
        });
        return accepted.future()
                .timeout(timeoutMs, TimeUnit.MILLISECONDS)
                .onFailure(failure -> socket.close())
                .map(done -> channel.open(caller.nettyEventLoop()));
    }

    @Override
    public void accept(Function<Lane, EventLoop> newLoops, BiConsumer<ChannelHandlerContext, Lane> newAcceptor) {
        loops = newLoops;
        acceptor = newAcceptor;
    }

    @Override
    public EventLoop acceptLoop() {
        return acceptLoop;
    }

    @Override
    public void stopAccepting() {
        acceptor = null;
    }
}
