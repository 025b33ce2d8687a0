// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.relay;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.RecvByteBufAllocator;
import io.vertx.core.Future;

/** The other nodes, as a listener that relays sees them. Thread-safe. */
public interface RelayNetwork {

    /** Returns the id of this node. */
    int nodeId();

    /** Returns true if the cluster has this node. */
    boolean isRegistered(int nodeId);

    /** Returns true if the cluster has fenced or removed this node. */
    boolean isFenced(int nodeId);

    /** Returns true for the event loop of the cluster port, which relayed traffic avoids. */
    boolean isClusterLoop(EventLoop loop);

    /**
     * Opens a stream that the target passes to {@code KafkaListener.adopt}.
     *
     * @return the stream, on the event loop of the caller's context
     */
    Future<Channel> open(int nodeId, RelayHeader header, RecvByteBufAllocator reads, long timeoutMs);

    /** Reports bytes that were relayed to or from a node. */
    void relayed(int nodeId, int bytes);
}
