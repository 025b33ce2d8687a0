// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.broker.nodes.NodeChannel;
import io.tailrace.cluster.bus.Addresses;
import io.tailrace.cluster.bus.Authority;
import io.tailrace.cluster.bus.ConfirmEpochs;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Collects the evidence for a shard's {@link Authority}. Without the lease, a request waits for a round, in which the
 * {@linkplain io.tailrace.cluster.replication.Witnesses witnesses} of its partitions confirm the leader's epoch.
 *
 * <p>A confirmation holds only for requests that arrived before its round began. So one round runs at a time, and only its
 * own requests get its results. A renewed lease ends every wait.
 *
 * <p>Confined to the shard's thread.
 */
final class Confirmations {

    private static final long TIMEOUT_MS = 1_000;

    private static final long LEASE_CHECK_MS = 20;

    private record Waiting(List<PartitionKey> partitions, Consumer<Authority> next) {}

    /** A request that its round has left without a proof, while the lease may still be renewed. */
    private record Parked(Waiting request, Map<PartitionKey, Integer> confirmed) {}

    private final Vertx vertx;
    private final MetadataView metadata;
    private final NodeChannel<ConfirmEpochs, ConfirmEpochs.Reply> channel;
    private final Supplier<HostedPartitions> partitions;
    private final Runnable afterRound;

    /** The nodes whose last request has failed. No round waits for them, so that they delay no other partition. */
    private final Set<Integer> silent = new HashSet<>();

    /** The silent nodes that are being asked again. */
    private final Set<Integer> probed = new HashSet<>();

    private List<Waiting> queued = new ArrayList<>();
    private List<Waiting> running = List.of();
    private List<Parked> parked = new ArrayList<>();
    private long rounds;
    private long timerId = -1;
    private boolean isClosed;

    /** @param afterRound lets the shard finish its pending work and send replies */
    Confirmations(Vertx vertx, ShardDependencies deps, Supplier<HostedPartitions> partitions, Runnable afterRound) {
        this.vertx = vertx;
        this.metadata = deps.metadata();
        this.channel = NodeChannel.withBuffers(
                vertx, deps.metadata(), Addresses::witness, ConfirmEpochs.class, ConfirmEpochs.Reply.class);
        this.partitions = partitions;
        this.afterRound = afterRound;
    }

    /** Returns the authority that the lease alone gives to the requests that have arrived. */
    Authority now() {
        Authority authority = new Authority(metadata.standing());
        if (!silent.isEmpty() && !authority.needsWitnesses()) {
            silent.clear();
        }
        return authority;
    }

    /** Calls {@code next} after a round that has these partitions, whatever its result is. */
    void await(List<PartitionKey> keys, Consumer<Authority> next) {
        if (isClosed || keys.stream().noneMatch(partitions.get()::leads)) {
            next.accept(now());
        } else {
            queued.add(new Waiting(keys, next));
            watchLease();
        }
    }

    /** Begins a round for the queued requests, unless one is running. */
    void flush() {
        if (queued.isEmpty() || !running.isEmpty()) {
            return;
        }
        running = queued;
        queued = new ArrayList<>();
        long round = ++rounds;
        Set<PartitionKey> keys = new LinkedHashSet<>();
        running.forEach(it -> keys.addAll(it.partitions()));
        Map<PartitionKey, Integer> epochs = new HashMap<>();
        Future<?> responses = ask(keys, epochs);
        if (responses.isComplete()) {
            endRound(epochs);
        } else {
            responses.onComplete(all -> {
                if (round == rounds && !running.isEmpty()) {
                    endRound(epochs);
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

    private void endRound(Map<PartitionKey, Integer> confirmed) {
        List<Waiting> ended = running;
        running = List.of();
        ended.forEach(request -> resume(request, confirmed));
    }

    private void resume(Waiting request, Map<PartitionKey, Integer> confirmed) {
        Authority authority = new Authority(metadata.standing(), confirmed);
        HostedPartitions hosted = partitions.get();
        if (authority.isRenewing()
                && !isClosed
                && request.partitions().stream()
                        .anyMatch(key -> hosted.leads(key) && hosted.prove(key, authority) == null)) {
            parked.add(new Parked(request, confirmed));
        } else {
            request.next().accept(authority);
        }
    }

    /** Another thread renews the lease, and tells nobody. */
    private void watchLease() {
        if (timerId < 0 && !(queued.isEmpty() && running.isEmpty() && parked.isEmpty())) {
            timerId = vertx.setTimer(LEASE_CHECK_MS, due -> {
                timerId = -1;
                if (!isClosed) {
                    resumeDue();
                    afterRound.run();
                    watchLease();
                }
            });
        }
    }

    private void resumeDue() {
        List<Parked> before = parked;
        parked = new ArrayList<>();
        before.forEach(it -> resume(it.request(), it.confirmed()));
        if (isClosed || !now().needsWitnesses()) {
            endRound(Map.of());
            running = queued;
            queued = new ArrayList<>();
            endRound(Map.of());
        }
    }

    /** Lets all requests continue without a further round, because the shard stops. */
    void close() {
        isClosed = true;
        vertx.cancelTimer(timerId);
        resumeDue();
    }
}
