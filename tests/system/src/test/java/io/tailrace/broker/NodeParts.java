// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.broker.gateway.ClusterApis;
import io.tailrace.broker.gateway.ClusterLogs;
import io.tailrace.broker.gateway.StreamCalls;
import io.tailrace.broker.registry.NodeRegistry;
import io.tailrace.broker.sorted.NodeStores;
import io.tailrace.broker.view.NodeViews;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.gateway.durable.DurableStreams;
import io.tailrace.gateway.index.KeyLookups;
import io.tailrace.log.LogConfig;
import io.vertx.core.Vertx;
import java.util.List;

/** Gives the simulation the parts of a node that {@link Broker} gives to the gateway. */
public record NodeParts(NodeCore core, Vertx vertx, int nodeId) {

    public ClusterLogs newLogs() {
        return new ClusterLogs(vertx, nodeId, core.bus, core.metadata(), core.calls);
    }

    public ClusterApis newApis() {
        return new ClusterApis(nodeId, core.metadata(), core.nodes);
    }

    /** Starts the durable streams, and serves the other nodes on the calling context. */
    public DurableStreams startStreams(ClusterLogs logs, KeyLookups keys) {
        StreamCalls calls = new StreamCalls(vertx, nodeId, core.metadata());
        DurableStreams streams = new DurableStreams(
                vertx,
                new DurableStreams.Dependencies(
                        nodeId,
                        core.metadata(),
                        logs,
                        keys,
                        calls,
                        false,
                        1,
                        topic -> LogConfig.DEFAULT,
                        (operation, status) -> {}));
        calls.serve(streams);
        return streams;
    }

    public static NodeViews views(BrokerFixture node) {
        return node.broker().core.views;
    }

    public static ClusterImage image(BrokerFixture node) {
        return node.broker().core.metadata().image();
    }

    public NodeStores stores() {
        return core.stores;
    }

    public NodeRegistry schemas() {
        return core.schemas;
    }

    public List<String> problems() {
        return core.health.limits();
    }
}
