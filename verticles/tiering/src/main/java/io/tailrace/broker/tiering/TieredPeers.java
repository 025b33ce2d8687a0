// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.broker.nodes.NodeChannel;
import io.tailrace.cluster.bus.Addresses;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** Asks the other replicas of tiered partitions whether they have found the store, and to write objects again. */
final class TieredPeers {
    private static final long FIND_TIMEOUT_MS = 10_000;
    private static final long RETRY_MS = 5_000;

    /** A lost call holds up the checks of its node, so its timeout grows only with the object's size. */
    private static final long MIN_REWRITE_TIMEOUT_MS = 30_000;

    /** The rate at which a slow link uploads an object and reads it back. */
    private static final long SLOW_BYTES_PER_MS = 250;

    /** A request to another node. */
    sealed interface Call {}

    /** Succeeds if the node has found the cluster's marker in its store since it started. */
    record FindStore() implements Call {}

    /** Succeeds if the node has written the object with this offset again from its log. */
    record RewriteObject(PartitionKey partition, long generation, long offset) implements Call {}

    record Response(boolean hasSucceeded) {}

    private record Finding(long brokerEpoch, boolean hasStore, long atMs) {}

    private final TieringDependencies dependencies;
    private final NodeChannel<Call, Response> channel;
    private final Map<Integer, Finding> findings = new ConcurrentHashMap<>();
    private final Set<Integer> inFlight = new HashSet<>();

    /** Serves the calls of other nodes on the current context. A failure of the handler counts as false. */
    TieredPeers(Vertx vertx, TieringDependencies dependencies, Function<Call, Future<Boolean>> handler) {
        this.dependencies = dependencies;
        this.channel =
                NodeChannel.withBuffers(vertx, dependencies.metadata(), Addresses::tiering, Call.class, Response.class);
        channel.serve(
                dependencies.nodeId(),
                call -> handler.apply(call).otherwise(false).map(Response::new));
    }

    /** Asks the running nodes that are not known to have the store. */
    void tick() {
        ClusterImage image = dependencies.metadata().image();
        findings.keySet().retainAll(image.brokers().keySet());
        if (image.remote().storeId().isEmpty()) {
            return;
        }
        for (BrokerImage node : image.brokers().values()) {
            Finding known = findings.get(node.id());
            boolean isDue = known == null
                    || known.brokerEpoch != node.epoch()
                    || (!known.hasStore && SteadyClock.nowMs() - known.atMs >= RETRY_MS);
            if (isDue && !node.fenced() && node.id() != dependencies.nodeId() && inFlight.add(node.id())) {
                channel.ask(node.id(), new FindStore(), FIND_TIMEOUT_MS)
                        .map(Response::hasSucceeded)
                        .otherwise(false)
                        .onSuccess(hasStore -> {
                            inFlight.remove(node.id());
                            findings.put(node.id(), new Finding(node.epoch(), hasStore, SteadyClock.nowMs()));
                        });
            }
        }
    }

    /** Returns true if each other replica has found the store, or is down. Any thread may call this. */
    boolean haveStore(PartitionKey partition) {
        return runningPeers(partition).stream().allMatch(node -> {
            Finding known = findings.get(node.id());
            return known != null && known.brokerEpoch == node.epoch() && known.hasStore;
        });
    }

    /** Asks one replica after the other. Returns true once one has written the object. The result always succeeds. */
    Future<Boolean> rewrite(RewriteObject call, long objectBytes) {
        long timeoutMs = MIN_REWRITE_TIMEOUT_MS + objectBytes / SLOW_BYTES_PER_MS;
        Future<Boolean> isWritten = Future.succeededFuture(false);
        for (BrokerImage node : runningPeers(call.partition())) {
            isWritten = isWritten.compose(isDone -> isDone
                    ? Future.succeededFuture(true)
                    : channel.ask(node.id(), call, timeoutMs)
                            .map(Response::hasSucceeded)
                            .otherwise(false));
        }
        return isWritten;
    }

    private List<BrokerImage> runningPeers(PartitionKey partition) {
        ClusterImage image = dependencies.metadata().image();
        List<Integer> replicas =
                partition.in(image).map(PartitionImage::replicas).orElse(List.of());
        return image.brokers().values().stream()
                .filter(node -> replicas.contains(node.id()) && node.id() != dependencies.nodeId() && !node.fenced())
                .toList();
    }
}
