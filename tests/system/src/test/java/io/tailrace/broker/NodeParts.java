// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.broker.gateway.ClusterApis;
import io.tailrace.broker.gateway.ClusterLogs;
import io.tailrace.broker.registry.NodeRegistry;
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

    public NodeRegistry schemas() {
        return core.schemas;
    }

    public List<String> problems() {
        return core.health.limits();
    }
}
