// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.broker.nodes.NodeChannel;
import io.tailrace.cluster.bus.Addresses;
import io.tailrace.cluster.bus.ConfirmEpochs;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.Lease;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Stands in for a lost lease. A request that depends on the lease first waits for a round, in which the
 * {@linkplain io.tailrace.cluster.replication.Witnesses witnesses} of its partitions confirm the leader's epoch.
 *
 * <p>A confirmation holds only for requests that arrived before its round began. So one round runs at a time, and each
 * request replaces the results for its partitions: by a new round or, if it does not wait, by dropping all results.
 *
 * <p>Confined to the shard's thread.
 */
final class Confirmations {

    private static final long TIMEOUT_MS = 1_000;

    private record Waiting(List<PartitionKey> partitions, Runnable next) {}

    private final Lease lease;
    private final NodeChannel<ConfirmEpochs, ConfirmEpochs.Reply> channel;
    private final Supplier<HostedPartitions> partitions;
    private final Runnable afterRound;

    /** The confirmed leader epochs. Dropping them replaces the map, which also drops the results of a running round. */
    private Map<PartitionKey, Integer> confirmed = new HashMap<>();

    /** The nodes whose last request has failed. No round waits for them, so that they delay no other partition. */
    private final Set<Integer> silent = new HashSet<>();

    /** The silent nodes that are being asked again. */
    private final Set<Integer> probed = new HashSet<>();

    private List<Waiting> queued = new ArrayList<>();
    private List<Waiting> running = List.of();
    private boolean isClosed;

    /** @param afterRound lets the shard finish its pending work and send replies */
    Confirmations(Vertx vertx, ShardDependencies deps, Supplier<HostedPartitions> partitions, Runnable afterRound) {
        this.lease = deps.lease();
        this.channel = NodeChannel.withBuffers(
                vertx, deps.metadata(), Addresses::witness, ConfirmEpochs.class, ConfirmEpochs.Reply.class);
        this.partitions = partitions;
        this.afterRound = afterRound;
    }

    /** Returns true if the lease or a confirmation rules out that this node was replaced without its consent. */
    boolean isAssured(PartitionKey key) {
        return hasLease(key)
                || Objects.equals(confirmed.get(key), partitions.get().leaderEpoch(key));
    }

    /** Returns true if the node holds its lease, and this shard has applied the partition's newest leader epoch. */
    boolean hasLease(PartitionKey key) {
        return lease.isHeld() && !partitions.get().isOutdated(key);
    }

    /**
     * Returns true if the partition's leader may acknowledge records that only it has. A renewed lease counts only if
     * the node's metadata names no successor. The lease is read first, because the node updates its metadata before it.
     */
    boolean coversUncommitted(HostedPartition partition) {
        return lease.coversUncommitted()
                && (partition.leader().hasLease()
                        || partitions.get().newestEpoch(partition.key())
                                <= partition.leader().leaderEpoch());
    }

    /** Returns true if a request that has just arrived must {@link #await} a round. Call this once for each. */
    boolean mustAwait() {
        if (lease.isLost() && !isClosed) {
            return true;
        }
        if (!confirmed.isEmpty() || !running.isEmpty() || !silent.isEmpty()) {
            confirmed = new HashMap<>();
            silent.clear();
        }
        return false;
    }

    /** Runs {@code next} after a round that has these partitions, whatever its result is. */
    void await(List<PartitionKey> keys, Runnable next) {
        queued.add(new Waiting(keys, next));
    }

    /** Begins a round for the queued requests, unless one is running. */
    void flush() {
        if (queued.isEmpty() || !running.isEmpty()) {
            return;
        }
        running = queued;
        queued = new ArrayList<>();
        Set<PartitionKey> keys = new LinkedHashSet<>();
        running.forEach(it -> keys.addAll(it.partitions()));
        Map<PartitionKey, Integer> epochs = new HashMap<>();
        Map<PartitionKey, Integer> results = confirmed;
        Runnable end = () -> {
            keys.forEach(results::remove);
            results.putAll(epochs);
            resume();
        };
        Future<?> responses = ask(keys, epochs);
        if (responses.isComplete()) {
            end.run();
        } else {
            responses.onComplete(all -> {
                if (!isClosed) {
                    end.run();
                    afterRound.run();
                }
            });
        }
    }

    /** Asks the witnesses. When the future completes, {@code epochs} has the partitions that all of theirs have confirmed. */
    private Future<?> ask(Set<PartitionKey> keys, Map<PartitionKey, Integer> epochs) {
        Map<Integer, List<ConfirmEpochs.Part>> byNode = new TreeMap<>();
        for (PartitionKey key : keys) {
            if (!partitions.get().leads(key)) {
                continue;
            }
            List<Integer> witnesses = partitions.get().witnesses(key);
            if (Collections.disjoint(silent, witnesses)) {
                ConfirmEpochs.Part part =
                        new ConfirmEpochs.Part(key, partitions.get().leaderEpoch(key));
                epochs.put(key, part.leaderEpoch());
                witnesses.forEach(node ->
                        byNode.computeIfAbsent(node, first -> new ArrayList<>()).add(part));
            }
        }
        List.copyOf(silent).forEach(this::probe);
        List<Future<?>> responses = new ArrayList<>();
        byNode.forEach(
                (node, parts) -> responses.add(channel.askEvenIfFenced(node, new ConfirmEpochs(parts), TIMEOUT_MS)
                        .andThen(reply -> {
                            if (reply.succeeded()) {
                                reply.result().denied().forEach(epochs::remove);
                            } else {
                                silent.add(node);
                                parts.forEach(part -> epochs.remove(part.partition()));
                            }
                        })));
        return Future.join(responses);
    }

    private void probe(int node) {
        if (probed.add(node)) {
            channel.askEvenIfFenced(node, new ConfirmEpochs(List.of()), TIMEOUT_MS)
                    .onComplete(reply -> {
                        probed.remove(node);
                        if (reply.succeeded()) {
                            silent.remove(node);
                        }
                    });
        }
    }

    private void resume() {
        List<Waiting> ended = running;
        running = List.of();
        ended.forEach(it -> it.next().run());
    }

    /** Lets all requests continue unconfirmed, because the shard stops. */
    void close() {
        isClosed = true;
        confirmed = new HashMap<>();
        resume();
        running = queued;
        queued = new ArrayList<>();
        resume();
    }
}
