// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.bus;

import io.tailrace.cluster.bus.Authority.Proof;
import io.tailrace.cluster.bus.Gate;
import io.tailrace.cluster.bus.LeaderClaim;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.PartitionImage;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;

/** Connects {@linkplain Gate gates} to this node's shards. Thread-safe; futures complete on the caller's context. */
public final class Gates {

    private static final long RECHECK_MS = 1_000;

    private final Bus bus;
    private final MetadataView metadata;

    public Gates(Bus bus, MetadataView metadata) {
        this.bus = bus;
        this.metadata = metadata;
    }

    /** Returns a gate for the calling context. */
    public Gate open(LeaderClaim claim) {
        return new Gate(claim, metadata, (request, reply) -> bus.ask(bus.shardOf(claim.partition()), request)
                .otherwise(Optional.empty())
                .onSuccess(reply::accept));
    }

    /** Returns the proof for a single request. Never fails. */
    public Future<Optional<Proof>> prove(LeaderClaim claim) {
        Promise<Optional<Proof>> result = Promise.promise();
        open(claim).pass(proof -> result.complete(Optional.of(proof)), () -> result.complete(Optional.empty()));
        return result.future();
    }

    /**
     * Runs a step that precedes an append and depends on other nodes. At a replaced leader, such a step would hang, or fail
     * with an error that clients retry at the same node.
     *
     * @param refusal the result if a partition has no proof, before the step or while it waits
     */
    public <T> Future<T> whileLeading(Collection<TopicPartition> partitions, Supplier<Future<T>> step, T refusal) {
        return leads(partitions).compose(leads -> {
            if (!leads) {
                return Future.succeededFuture(refusal);
            }
            Promise<T> result = Promise.promise();
            step.get().onComplete(result::tryComplete, result::tryFail);
            recheck(partitions, result, refusal);
            return result.future();
        });
    }

    private <T> void recheck(Collection<TopicPartition> partitions, Promise<T> result, T refusal) {
        if (result.future().isComplete()) {
            return;
        }
        Vertx vertx = bus.context().owner();
        long timerId = vertx.setTimer(RECHECK_MS, due -> leads(partitions).onSuccess(leads -> {
            if (leads) {
                recheck(partitions, result, refusal);
            } else {
                result.tryComplete(refusal);
            }
        }));
        result.future().onComplete(done -> vertx.cancelTimer(timerId));
    }

    private Future<Boolean> leads(Collection<TopicPartition> partitions) {
        ClusterImage image = metadata.image();
        List<Future<Optional<Proof>>> proofs = new ArrayList<>(partitions.size());
        for (TopicPartition name : partitions) {
            PartitionImage partition =
                    image.partition(name.topic(), name.partition()).orElse(null);
            if (partition == null || partition.leader() != bus.nodeId()) {
                return Future.succeededFuture(false);
            }
            PartitionKey key = PartitionKey.of(image.topic(name.topic()).orElseThrow(), name.partition());
            proofs.add(prove(new LeaderClaim(key, partition.leaderEpoch())));
        }
        return Future.all(proofs)
                .map(all -> proofs.stream().allMatch(it -> it.result().isPresent()));
    }
}
