// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.transaction;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.nodes.NodeApis;
import io.tailrace.cluster.config.ConfigLayers;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.transaction.TransactionRules;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * The transaction coordinators of this node: the partitions of {@code __transaction_state} that it leads. Each works on the thread of the log shard that its
 * partition belongs to, since most of what it does is to write there: a transaction costs a dozen fewer messages between threads.
 */
public final class TransactionCoordinatorVerticle extends VerticleBase {

    /** What it needs from the node around it. */
    public record Ports(
            Bus bus,
            MetadataView metadata,
            Function<ClusterImage, ConfigLayers> layers,
            int nodeId,
            NodeApis nodes,
            GroupCoordinators groups,
            TransactionRules rules) {}

    private final List<TransactionShard> shards = new ArrayList<>();

    /** @param logShards the contexts of the log shards, in their order */
    public TransactionCoordinatorVerticle(Ports ports, List<Context> logShards, MarkerGate markers) {
        for (Context logShard : logShards) {
            shards.add(new TransactionShard(shards.size(), logShard, ports, markers));
        }
    }

    @Override
    public Future<?> start() {
        return Future.all(shards.stream().map(TransactionShard::start).toList());
    }

    /** Redirects all waiting requests to the next coordinator. */
    @Override
    public Future<?> stop() {
        return Future.join(shards.stream().map(TransactionShard::stop).toList());
    }
}
