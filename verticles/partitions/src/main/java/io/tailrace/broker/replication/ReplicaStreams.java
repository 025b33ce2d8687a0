// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.channel.RecvByteBufAllocator;
import io.vertx.core.Future;
import java.util.function.Consumer;

/**
 * Opens and accepts the connections between followers and leaders. A connection is represented by the context of the
 * last handler in its Netty pipeline.
 */
public interface ReplicaStreams {

    /** Connects to a node. The future completes on the stream's event loop, which is the caller's. */
    Future<ChannelHandlerContext> connect(int nodeId, RecvByteBufAllocator reads, long timeoutMs);

    /** Passes each incoming stream to the acceptor, on the stream's event loop. */
    void accept(Consumer<ChannelHandlerContext> acceptor);

    /** Returns the event loop of all incoming streams. */
    EventLoop acceptLoop();

    void stopAccepting();
}
