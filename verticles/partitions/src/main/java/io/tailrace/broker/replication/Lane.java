// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import io.netty.channel.EventLoop;
import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import java.math.BigInteger;
import java.util.Collection;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A part of the replication from one leader to one follower, with its own connection, fetch session and threads.
 *
 * <p>A partition's shard is its hash modulo the number of shards. Modulo a common divisor of both nodes' numbers, that
 * is the same on both nodes. So a lane consists of whole shards on either side, and each shard still has only one
 * fetcher for a leader, and one session for a follower.
 *
 * @param divisor divides the number of shards of both nodes
 * @param count the number of lanes between the two nodes
 * @param index from 0 to {@code count - 1}
 */
public record Lane(int divisor, int count, int index) {

    /** The only lane of two nodes, which has all shards. */
    public static final Lane ALL = new Lane(1, 1, 0);

    private static final int MAX_COUNT = 8;

    /** The size that the responses of all lanes to all followers share. */
    private static final int SHARED_BYTES = 32 << 20;

    public Lane {
        if (index < 0 || index >= count || count > divisor) {
            throw new IllegalArgumentException("there is no lane " + index + " of " + count + " for " + divisor);
        }
    }

    /** Returns the lanes between two nodes with these numbers of shards. */
    static List<Lane> between(int shards, int otherShards) {
        int divisor =
                BigInteger.valueOf(shards).gcd(BigInteger.valueOf(otherShards)).intValue();
        int count = maxCount(divisor);
        return IntStream.range(0, count)
                .mapToObj(index -> new Lane(divisor, count, index))
                .toList();
    }

    /** Returns the maximum number of lanes between a node with this many shards and any other. */
    static int maxCount(int shards) {
        return Math.min(shards, MAX_COUNT);
    }

    /** Returns an event loop for a further lane. It is none of {@code used}, unless there are too few. */
    static EventLoop nextLoop(Vertx vertx, Collection<EventLoop> used) {
        EventLoop loop;
        int tries = 0;
        do {
            loop = ((VertxInternal) vertx).nettyEventLoopGroup().next();
        } while (used.contains(loop) && ++tries <= MAX_COUNT);
        return loop;
    }

    /** Returns true if this lane consists of whole shards on a node with this many. */
    boolean fits(int shards) {
        return shards % divisor == 0;
    }

    boolean contains(int shard) {
        return shard % divisor % count == index;
    }

    /** Returns true if one follower cannot use both lanes at the same time. */
    boolean conflictsWith(Lane other) {
        return index == other.index || divisor != other.divisor || count != other.count;
    }

    /**
     * Returns the size limit of a response in a cluster of this many nodes. In a large cluster, the lanes of a follower
     * together get as much as a single lane would.
     */
    int maxResponseBytes(int nodes) {
        int share = SHARED_BYTES / Math.max(1, nodes - 1);
        return Math.min(ReplicaServerVerticle.MAX_BYTES, Math.max(ReplicaServerVerticle.MAX_BYTES, share) / count);
    }
}
