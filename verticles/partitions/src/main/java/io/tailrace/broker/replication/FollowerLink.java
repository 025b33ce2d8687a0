// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.tailrace.cluster.bus.ReplicaMessage;
import io.vertx.core.Future;
import io.vertx.core.internal.ContextInternal;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leader's end of one follower's connection. It passes fetches to the server, and responses back. Confined to one
 * event loop.
 */
final class FollowerLink implements ReplicaLink.Owner {

    private static final Logger LOG = LoggerFactory.getLogger(FollowerLink.class);

    /**
     * The handlers for a follower's two kinds of messages, a fetch and a request to answer the waiting fetch now, and
     * the context on which they run.
     */
    record Server(
            ContextInternal context,
            BiFunction<Lane, ReplicaMessage.Fetch, Future<ReplicaTransport.Answer>> fetches,
            Consumer<ReplicaMessage.Release> releases) {}

    /**
     * Tracks the connections of all followers. It is notified when a connection's follower is identified, and when a
     * connection closes.
     */
    interface Listener {

        /** Called at the first fetch of a connection, which identifies the follower. */
        void onFollowerIdentified(FollowerLink link);

        void onClosed(FollowerLink link);
    }

    private static final int UNKNOWN_FOLLOWER = -1;

    private final Server server;
    private final Listener listener;
    private final ReplicaLink link;
    private final Lane lane;
    private volatile int followerId = UNKNOWN_FOLLOWER;
    private boolean ended;

    FollowerLink(ChannelHandlerContext stream, Lane lane, Server server, Listener listener) {
        this.lane = lane;
        this.server = server;
        this.listener = listener;
        this.link = ReplicaLink.over(stream, this);
    }

    @Override
    public void take(ReplicaMessage message, ByteBuf frame) {
        // A follower's messages have no records that refer to the frame, so it can be released at once.
        frame.release();
        if (ended) {
            link.close();
            return;
        }
        switch (message) {
            case ReplicaMessage.Fetch fetch -> {
                if (followerId == UNKNOWN_FOLLOWER) {
                    followerId = fetch.followerId();
                    listener.onFollowerIdentified(this);
                }
                server.context().emit(fetch, this::answer);
            }
            case ReplicaMessage.Release release -> server.context().emit(release, server.releases()::accept);
            case ReplicaMessage.Fetched stray ->
                throw new IllegalArgumentException("unexpected response from a follower");
        }
    }

    private void answer(ReplicaMessage.Fetch fetch) {
        server.fetches().apply(lane, fetch).onSuccess(link::send).onFailure(failure -> {
            LOG.error("follower={}: could not answer its fetch", fetch.followerId(), failure);
            close();
        });
    }

    @Override
    public void closed() {
        listener.onClosed(this);
    }

    /** Returns true if {@code newer} is another connection of the same follower that takes this one's place. Thread-safe. */
    boolean isReplacedBy(FollowerLink newer) {
        return newer != this && followerId == newer.followerId && lane.conflictsWith(newer.lane);
    }

    /** Closes the connection. Thread-safe. */
    void close() {
        link.close();
    }

    /** Accepts no more fetches; a further one closes the connection. Thread-safe. */
    Future<Void> end() {
        return link.run(() -> ended = true);
    }
}
