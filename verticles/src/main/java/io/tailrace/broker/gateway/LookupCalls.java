// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import io.tailrace.broker.bus.RackTraffic;
import io.tailrace.broker.nodes.NodeChannel;
import io.tailrace.cluster.bus.Addresses;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.gateway.lookup.LookupCall;
import io.tailrace.gateway.lookup.LookupPeers;
import io.tailrace.gateway.lookup.LookupServer;
import io.vertx.core.Future;
import java.util.function.Predicate;
import org.apache.kafka.common.errors.NetworkException;
import org.jspecify.annotations.Nullable;

/** Carries look-ups by key between nodes. Thread-safe. */
public final class LookupCalls implements LookupPeers {

    /** The time that a node has beyond the wait of the request. It may have to read from the remote store. */
    private static final long TIMEOUT_MS = 30_000;

    private final int nodeId;
    private final MetadataView metadata;
    private final RackTraffic racks;
    private volatile @Nullable NodeChannel<LookupCall, LookupCall> channel;

    public LookupCalls(int nodeId, MetadataView metadata, RackTraffic racks) {
        this.nodeId = nodeId;
        this.metadata = metadata;
        this.racks = racks;
    }

    /** Serves the calls to this node. Until then, they fail at once. */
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
                        new NetworkException("node " + node + " has not answered a look-up", failure)));
    }
}
