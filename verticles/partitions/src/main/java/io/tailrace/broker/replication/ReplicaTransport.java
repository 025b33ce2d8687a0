// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import io.tailrace.cluster.bus.ReplicaMessage;
import io.vertx.core.Future;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Carries {@link ReplicaMessage}s between nodes. It may lose, delay or repeat them, but never merges two. The follower controls
 * the flow: it has one fetch in flight for each leader.
 */
public interface ReplicaTransport {

    /** Returns the transport of a single node, which neither sends nor serves fetches. */
    static ReplicaTransport none() {
        return new ReplicaTransport() {
            @Override
            public Future<Answer> fetch(int leaderId, ReplicaMessage.Fetch request, long timeoutMs) {
                return Future.failedFuture("this node is alone");
            }

            @Override
            public void release(int leaderId, ReplicaMessage.Release release) {}

            @Override
            public Future<Service> serve(
                    int nodeId,
                    Function<ReplicaMessage.Fetch, Future<Answer>> fetches,
                    Consumer<ReplicaMessage.Release> releases) {
                return Future.succeededFuture(Future::succeededFuture);
            }
        };
    }

    /**
     * A response whose records are in buffers that must be released.
     *
     * @param release the last user runs this once, on any thread; the records are invalid afterwards
     */
    record Answer(ReplicaMessage.Fetched fetched, Runnable release) {}

    /**
     * Sends a fetch to a leader. Call this on the same event loop for all leaders.
     *
     * @param timeoutMs how long the leader may be silent
     * @return the response, on the caller's context; the caller must release it
     */
    Future<Answer> fetch(int leaderId, ReplicaMessage.Fetch request, long timeoutMs);

    /**
     * Asks the leader to answer the waiting fetch at once. Delivery is not confirmed. Call this on the event loop of
     * {@link #fetch}.
     */
    void release(int leaderId, ReplicaMessage.Release release);

    /**
     * Serves the messages of followers. Both handlers run on one context, which the transport chooses.
     *
     * @param fetches handles a fetch; the transport releases each response after sending it
     * @return a future that completes when followers can reach this node
     */
    Future<Service> serve(
            int nodeId,
            Function<ReplicaMessage.Fetch, Future<Answer>> fetches,
            Consumer<ReplicaMessage.Release> releases);

    /** A running server for followers. */
    @FunctionalInterface
    interface Service {

        /** Stops accepting messages, and completes on the serving context. Earlier fetches may still be answered. */
        Future<?> end();
    }
}
