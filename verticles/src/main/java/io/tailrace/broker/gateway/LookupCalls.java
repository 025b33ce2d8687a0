// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import io.tailrace.broker.bus.RackTraffic;
import io.tailrace.broker.controller.NodeFeatures;
import io.tailrace.broker.nodes.NodeChannel;
import io.tailrace.cluster.bus.Addresses;
import io.tailrace.cluster.controller.StoredFeatures;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.gateway.lookup.LookupCall;
import io.tailrace.gateway.lookup.LookupPeers;
import io.tailrace.gateway.lookup.LookupServer;
import io.vertx.core.Future;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Carries look-ups by key between nodes. Thread-safe. */
public final class LookupCalls implements LookupPeers {

    /** The time that a node has beyond the wait of the request. It may have to read from the remote store. */
    private static final long TIMEOUT_MS = 30_000;

    private final int nodeId;
    private final MetadataView metadata;
    private final RackTraffic racks;
    private volatile @Nullable NodeChannel<LookupCall, LookupCall> channel;

    /** Caches the features of each node, which the metadata has as text. */
    private final Map<Integer, Support> supports = new ConcurrentHashMap<>();

    private record Support(long brokerEpoch, boolean servesLookups) {}

    public LookupCalls(int nodeId, MetadataView metadata, RackTraffic racks) {
        this.nodeId = nodeId;
        this.metadata = metadata;
        this.racks = racks;
    }

    /** Serves the calls to this node. Until then, they fail at once, as they do at a node before 0.6.0. */
    public void serve(LookupServer server) {
        server.context()
                .runOnContext(here -> channel = NodeChannel.withCodec(
                        server.context().owner(),
                        metadata,
                        Addresses::lookups,
                        LookupCall.class,
                        "tailrace.lookups",
                        nodeId,
                        server::answer));
    }

    @Override
    public Future<LookupCall> ask(int node, LookupCall call, long waitMs, Predicate<ClusterImage> isObsolete) {
        if (!servesLookups(node).orElse(true)) {
            return Future.failedFuture(Errors.UNSUPPORTED_VERSION.exception());
        }
        NodeChannel<LookupCall, LookupCall> started = channel;
        if (started == null) {
            return Future.failedFuture(new NetworkException("this node is starting"));
        }
        return started.askLeader(node, call, waitMs + TIMEOUT_MS, isObsolete)
                .onSuccess(response -> {
                    if (response instanceof LookupCall.Selected selected) {
                        racks.countNode(
                                RackTraffic.Cause.GATEWAY,
                                node,
                                selected.records().remaining());
                    }
                })
                .recover(failure -> Future.failedFuture(
                        isOlder(node, failure)
                                ? Errors.UNSUPPORTED_VERSION.exception()
                                : new NetworkException("node " + node + " has not answered a look-up", failure)));
    }

    /**
     * A node without a receiver may be starting, and taking it for an older one would copy its logs. So that counts only
     * under a controller before 0.6.0, which does not record the features of nodes.
     */
    private boolean isOlder(int node, Throwable failure) {
        return failure instanceof ReplyException it
                && it.failureType() == ReplyFailure.NO_HANDLERS
                && !servesLookups(node)
                        .or(() -> servesLookups(metadata.image().controllerId()))
                        .orElse(false);
    }

    /** Returns empty if the metadata does not tell. */
    private Optional<Boolean> servesLookups(int node) {
        ClusterImage image = metadata.image();
        BrokerImage broker = image.brokers().get(node);
        Support known = supports.get(node);
        if (broker != null && (known == null || known.brokerEpoch != broker.epoch())) {
            known = supports.compute(node, (same, outdated) -> StoredFeatures.of(node, image)
                    .map(levels -> new Support(broker.epoch(), levels.containsKey(NodeFeatures.LOOKUPS)))
                    .orElse(null));
        }
        return Optional.ofNullable(known).map(Support::servesLookups);
    }
}
