// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.transaction;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.nodes.NodeApis;
import io.tailrace.cluster.config.ConfigLayers;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.transaction.TransactionSettings;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Runs the transaction coordinators of this node: one for each partition of {@code __transaction_state} that it leads.
 * Each runs on the thread of its partition's log shard, because it mostly writes there. That saves about a dozen
 * messages between threads for each transaction.
 */
public final class TransactionCoordinatorVerticle extends VerticleBase {

    /** The verticle's dependencies. */
    public record Dependencies(
            Bus bus,
            MetadataView metadata,
            Function<ClusterImage, ConfigLayers> layers,
            int nodeId,
            NodeApis nodes,
            GroupCoordinators groups,
            TransactionSettings rules) {}

    private final List<TransactionShard> shards = new ArrayList<>();

    /** @param logShards the contexts of the log shards, in shard order */
    public TransactionCoordinatorVerticle(Dependencies deps, List<Context> logShards, MarkerGate markers) {
        for (Context logShard : logShards) {
            shards.add(new TransactionShard(shards.size(), logShard, deps, markers));
        }
    }

    @Override
    public Future<?> start() {
        return Future.all(shards.stream().map(TransactionShard::start).toList());
    }

    /** Rejects all waiting requests with NOT_COORDINATOR, so that their clients find the next coordinator. */
    @Override
    public Future<?> stop() {
        return Future.join(shards.stream().map(TransactionShard::stop).toList());
    }
}
