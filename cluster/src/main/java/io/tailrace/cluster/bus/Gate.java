// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.cluster.bus.Authority.Proof;
import io.tailrace.cluster.metadata.MetadataView;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Gets the {@link Proof} for each request to a state that a leader keeps outside its shard, such as that of a coordinator.
 *
 * <p>With a valid lease, a request passes at once. Otherwise the gate asks the shard, once for all requests that have
 * arrived by then. Requests leave in the order of their arrival. The caller bounds their number. Confined to one thread.
 */
public final class Gate {

    /** Reaches this node's shard of the partition. */
    @FunctionalInterface
    public interface Shard {
        /** Calls back once, on the gate's thread. A failure counts as no proof. */
        void ask(ConfirmLeader request, Consumer<Optional<Proof>> reply);
    }

    private record Waiting(Consumer<Proof> proven, Runnable refused) {}

    private final LeaderClaim claim;
    private final MetadataView metadata;
    private final Shard shard;
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>(0);
    private boolean isAsking;
    private boolean isClosed;

    /** @param claim an epoch in which this node leads */
    public Gate(LeaderClaim claim, MetadataView metadata, Shard shard) {
        this.claim = claim;
        this.metadata = metadata;
        this.shard = shard;
    }

    /**
     * Calls exactly one of the callbacks, now or later.
     *
     * @param refused must give the client an error that makes it look for another node
     */
    public void pass(Consumer<Proof> proven, Runnable refused) {
        if (isClosed) {
            refused.run();
            return;
        }
        Proof proof = isAsking ? null : new Authority(metadata.standing()).prove(claim);
        if (proof != null) {
            proven.accept(proof);
            return;
        }
        waiting.add(new Waiting(proven, refused));
        askForWaiting();
    }

    private void askForWaiting() {
        if (isAsking || waiting.isEmpty()) {
            return;
        }
        isAsking = true;
        int count = waiting.size();
        Proof proof = new Authority(metadata.standing()).prove(claim);
        if (proof != null) {
            release(count, Optional.of(proof));
        } else {
            shard.ask(new ConfirmLeader(claim), reply -> release(count, reply));
        }
    }

    private void release(int count, Optional<Proof> proof) {
        try {
            for (int i = 0; i < count && !waiting.isEmpty(); i++) {
                Waiting next = waiting.remove();
                proof.ifPresentOrElse(next.proven, next.refused);
            }
        } finally {
            isAsking = false;
            askForWaiting();
        }
    }

    /** Refuses the waiting requests and all later ones, because the epoch has ended. */
    public void close() {
        isClosed = true;
        while (!waiting.isEmpty()) {
            waiting.remove().refused.run();
        }
    }
}
