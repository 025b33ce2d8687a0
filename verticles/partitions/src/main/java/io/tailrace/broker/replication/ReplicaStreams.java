// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.channel.RecvByteBufAllocator;
import io.vertx.core.Future;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Opens and accepts the connections between followers and leaders. A connection is represented by the context of the
 * last handler in its Netty pipeline.
 */
public interface ReplicaStreams {

    /** Asks a node for its number of shards; see {@link ReplicaTransport#shardCount}. */
    Future<Integer> shardCount(int nodeId, long timeoutMs);

    /** Connects to a node. The future completes on the stream's event loop, which is the caller's. */
    Future<ChannelHandlerContext> connect(int nodeId, Lane lane, RecvByteBufAllocator reads, long timeoutMs);

    /** Passes each incoming stream to the acceptor, on the event loop that {@code loops} returns for its lane. */
    void accept(Function<Lane, EventLoop> loops, BiConsumer<ChannelHandlerContext, Lane> acceptor);

    /** Returns the event loop on which streams arrive. */
    EventLoop acceptLoop();

    void stopAccepting();
}
