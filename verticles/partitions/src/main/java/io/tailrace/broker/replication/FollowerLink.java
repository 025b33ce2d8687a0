// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.tailrace.cluster.bus.ReplicaMessage;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The connection of one follower: passes its fetches to the server, and the responses back. One event loop. */
final class FollowerLink implements ReplicaLink.Owner {

    private static final Logger LOG = LoggerFactory.getLogger(FollowerLink.class);

    /** The server of fetches, and its context. */
    record Server(
            Context context,
            Function<ReplicaMessage.Fetch, Future<ReplicaTransport.Answer>> fetches,
            Consumer<ReplicaMessage.Release> releases) {}

    /** The owner of the connections. */
    interface Keeper {

        /** The first fetch of a connection identifies the follower. */
        void cameFrom(int followerId, FollowerLink link);

        void gone(FollowerLink link);
    }

    private static final int NOBODY = -1;

    private final Server server;
    private final Keeper keeper;
    private final ReplicaLink link;
    private int followerId = NOBODY;
    private boolean ended;

    FollowerLink(ChannelHandlerContext stream, Server server, Keeper keeper) {
        this.server = server;
        this.keeper = keeper;
        this.link = ReplicaLink.over(stream, this);
    }

    @Override
    public void take(ReplicaMessage message, ByteBuf frame) {
        frame.release(); // what followers say has no records
        if (ended) {
            link.close();
            return;
        }
        switch (message) {
            case ReplicaMessage.Fetch fetch -> {
                if (followerId == NOBODY) {
                    followerId = fetch.followerId();
                    keeper.cameFrom(followerId, this);
                }
                server.context().runOnContext(arrived -> answer(fetch));
            }
            case ReplicaMessage.Release release ->
                server.context().runOnContext(arrived -> server.releases().accept(release));
            case ReplicaMessage.Fetched stray -> throw new IllegalArgumentException("an answer that nobody waits for");
        }
    }

    private void answer(ReplicaMessage.Fetch fetch) {
        server.fetches().apply(fetch).onSuccess(link::send).onFailure(failure -> {
            LOG.error("follower={}: could not answer its fetch", fetch.followerId(), failure);
            close();
        });
    }

    @Override
    public void closed() {
        keeper.gone(this);
    }

    /** Any thread. */
    void close() {
        link.close();
    }

    /** Accepts no more fetches; a further one closes the connection. Any thread. */
    Future<Void> end() {
        return link.run(() -> ended = true);
    }
}
