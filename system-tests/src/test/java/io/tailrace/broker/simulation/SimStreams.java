// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.channel.RecvByteBufAllocator;
import io.tailrace.broker.replication.ReplicaStreams;
import io.tailrace.broker.simulation.platform.Network;
import io.tailrace.broker.simulation.platform.SimChannel;
import io.tailrace.broker.simulation.platform.SimProcess;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** The replication streams of one node, over the simulated network. */
final class SimStreams implements ReplicaStreams {

    private static final long STALL_TIMEOUT_MS = 30_000;

    private final SimCluster cluster;
    private final SimProcess process;
    private final VertxInternal vertx;
    private final EventLoop acceptLoop;
    private Consumer<ChannelHandlerContext> acceptor;

    SimStreams(SimCluster cluster, SimProcess process, VertxInternal vertx) {
        this.cluster = cluster;
        this.process = process;
        this.vertx = vertx;
        this.acceptLoop = vertx.nettyEventLoopGroup().next();
    }

    @Override
    public Future<ChannelHandlerContext> connect(int nodeId, RecvByteBufAllocator reads, long timeoutMs) {
        ContextInternal caller = vertx.getOrCreateContext();
        SimStreams server = cluster.host(nodeId).orElseThrow().node().streams();
        Network.Socket socket = cluster.network.connect(process, server.process, STALL_TIMEOUT_MS);
        SimChannel channel = SimChannel.pair(socket);
        Promise<Void> accepted = caller.promise();
        socket.onClosed(() -> accepted.tryFail("node " + nodeId + " has refused the connection"));
        socket.send(
                0,
                () -> server.acceptLoop.execute(() -> {
                    if (server.acceptor == null) {
                        socket.peer().close();
                    } else {
                        server.acceptor.accept(channel.peer().open(server.acceptLoop));
                        socket.peer().send(0, accepted::tryComplete);
                    }
                }));
        return accepted.future()
                .timeout(timeoutMs, TimeUnit.MILLISECONDS)
                .onFailure(failure -> socket.close())
                .map(done -> channel.open(caller.nettyEventLoop()));
    }

    @Override
    public void accept(Consumer<ChannelHandlerContext> newAcceptor) {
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
