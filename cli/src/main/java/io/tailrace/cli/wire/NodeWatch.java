// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.wire;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;

/**
 * Ends the wait for a node that has gone silent without closing its connections. While a response is overdue, it polls
 * the metadata through other nodes. Silence alone ends nothing, because a healthy broker may also be slow.
 *
 * @param others the nodes to poll; with none, the work runs on the calling thread
 * @param isFenced takes the nodes that a response lists, and returns true if the awaited one is missing
 */
record NodeWatch(Address awaited, List<Address> others, Security security, Predicate<Map<Integer, Address>> isFenced) {

    /** The time after which a response is overdue. It exceeds the 500 ms for which a fetch waits for records. */
    private static final long OVERDUE_MS = 750;

    private static final long POLL_MS = 250;

    /** More than one node is polled, because one may be cut off and have old metadata. */
    private static final int POLLED_NODES = 3;

    /**
     * Returns the result of blocking work on the awaited node, which runs on another thread.
     *
     * @param discard releases a result that arrives too late
     * @throws NodeFenced if the cluster fences the node first. The caller should then close the work's socket
     */
    <T> T await(Supplier<T> work, Consumer<T> discard) {
        if (others.isEmpty()) {
            return work.get();
        }
        CompletableFuture<T> result = new CompletableFuture<>();
        start("wait for " + awaited, () -> {
            try {
                T value = work.get();
                if (!result.complete(value)) {
                    discard.accept(value);
                }
            } catch (RuntimeException | Error failure) {
                result.completeExceptionally(failure);
            }
        });
        try {
            try {
                return result.get(OVERDUE_MS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException overdue) {
                others.stream().limit(POLLED_NODES).forEach(node -> start("poll " + node, () -> poll(node, result)));
                return result.get();
            }
        } catch (ExecutionException failed) {
            if (failed.getCause() instanceof Error error) {
                throw error;
            }
            throw failed.getCause() instanceof RuntimeException failure ? failure : new IllegalStateException(failed);
        } catch (InterruptedException interrupted) {
            result.cancel(false);
            Thread.currentThread().interrupt();
            throw new CommandException("the command was interrupted while it waited for " + awaited, interrupted);
        }
    }

    private void poll(Address node, CompletableFuture<?> result) {
        try (Link link = Link.open(node, security)) {
            while (!result.isDone()) {
                Map<Integer, Address> listed =
                        nodesOf(link.ask(new MetadataRequestData().setTopics(List.of()), new MetadataResponseData()));
                if (!listed.isEmpty() && isFenced.test(listed)) { // a broker that is starting may list none
                    result.completeExceptionally(new NodeFenced(awaited, listed));
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MS));
            }
        } catch (CommandException | ConnectionLost unavailable) {
            // The other polls continue, and the work has its own timeout.
        }
    }

    /** Returns the nodes that a response lists, by id. */
    static Map<Integer, Address> nodesOf(MetadataResponseData metadata) {
        Map<Integer, Address> nodes = new TreeMap<>();
        metadata.brokers().forEach(node -> nodes.put(node.nodeId(), new Address(node.host(), node.port())));
        return nodes;
    }

    private static void start(String name, Runnable task) {
        Thread.ofPlatform().name(name).daemon().start(task);
    }
}
