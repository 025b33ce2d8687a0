// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.RegistryConfig;
import io.tailrace.broker.gateway.ClusterLogs;
import io.tailrace.broker.group.CoordinatorTopics;
import io.tailrace.broker.nodes.NodeCalls;
import io.tailrace.broker.registry.NodeRegistry;
import io.tailrace.broker.registry.RegistryDependencies;
import io.vertx.core.Vertx;

/** Connects the schema registry to the parts of its node. */
final class RegistryDeployment {

    private RegistryDeployment() {}

    static NodeRegistry of(Vertx vertx, BrokerConfig config, Bus bus, NodeMetadata metadata, NodeCalls calls) {
        int nodeId = config.node().id();
        RegistryConfig registry = config.http().registry();
        RegistryDependencies deps = new RegistryDependencies(
                vertx,
                nodeId,
                metadata.view(),
                bus,
                new ClusterLogs(vertx, nodeId, bus, metadata.view(), calls),
                new CoordinatorTopics(metadata.view(), metadata.controller(), registry.topics()));
        return new NodeRegistry(deps, registry.isEnabled());
    }
}
