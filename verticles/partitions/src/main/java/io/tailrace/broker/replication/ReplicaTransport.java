// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import io.tailrace.cluster.bus.ReplicaMessage;
import io.vertx.core.Future;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * Carries {@link ReplicaMessage}s between nodes. It may lose, delay or repeat them, but never merges two. The follower controls
 * the flow: it has one fetch in flight for each leader and {@link Lane}.
 */
public interface ReplicaTransport {

    /** Returns the transport of a single node, which neither sends nor serves fetches. */
    static ReplicaTransport none() {
        return new ReplicaTransport() {
            @Override
            public Future<Integer> shardCount(int nodeId) {
                return Future.failedFuture("this node is alone");
            }

            @Override
            public Future<Answer> fetch(int leaderId, Lane lane, ReplicaMessage.Fetch request, long timeoutMs) {
                return Future.failedFuture("this node is alone");
            }

            @Override
            public void release(int leaderId, Lane lane, ReplicaMessage.Release release) {}

            @Override
            public void close(int leaderId, Lane lane) {}

            @Override
            public Future<Service> serve(
                    int laneIndex,
                    BiFunction<Lane, ReplicaMessage.Fetch, Future<Answer>> fetches,
                    Consumer<ReplicaMessage.Release> releases) {
                return Future.succeededFuture(Future::succeededFuture);
            }
        };
    }

    /**
     * A response whose records are in buffers that must be released.
     *
     * @param release the last user runs this once, on any thread; the records are invalid afterwards
     * @param isBorrowed true if producers wait for the release, which therefore must not wait for the network
     */
    record Answer(ReplicaMessage.Fetched fetched, Runnable release, boolean isBorrowed) {

        public Answer(ReplicaMessage.Fetched fetched, Runnable release) {
            this(fetched, release, false);
        }
    }

    /** Asks a node for its number of shards. Fails if it does not respond in time, or knows no lanes. */
    Future<Integer> shardCount(int nodeId);

    /**
     * Sends a fetch to a leader. Always call this on the same event loop for one lane.
     *
     * @param timeoutMs how long the leader may be silent
     * @return the response, on the caller's context; the caller must release it
     */
    Future<Answer> fetch(int leaderId, Lane lane, ReplicaMessage.Fetch request, long timeoutMs);

    /**
     * Asks the leader to answer the waiting fetch at once. Delivery is not confirmed. Call this on the event loop of
     * {@link #fetch}.
     */
    void release(int leaderId, Lane lane, ReplicaMessage.Release release);

    /** Closes the connection of a lane that is no longer used. Call this on the event loop of {@link #fetch}. */
    void close(int leaderId, Lane lane);

    /**
     * Serves the lanes of all followers that have this index. Both handlers run on one context, which the transport
     * chooses. Call this for one index at a time, beginning with 0.
     *
     * @param fetches handles a fetch; the transport releases each response after sending it
     * @return a future that completes when followers can reach this node
     */
    Future<Service> serve(
            int laneIndex,
            BiFunction<Lane, ReplicaMessage.Fetch, Future<Answer>> fetches,
            Consumer<ReplicaMessage.Release> releases);

    /** A running server for followers. */
    @FunctionalInterface
    interface Service {

        /** Stops accepting messages in all lanes, and completes on the serving context. Earlier fetches may still be answered. */
        Future<?> end();
    }
}
