// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.broker.backup.BackupPorts;
import io.tailrace.broker.backup.BackupRules;
import io.tailrace.broker.backup.BackupVerticle;
import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.config.BackupKeys;
import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.metrics.BackupMeters;
import io.tailrace.broker.nodes.NodeApis;
import io.tailrace.broker.transaction.MarkerGate;
import io.tailrace.broker.transaction.TransactionCoordinators;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Optional;
import java.util.function.Consumer;

/** Puts the backup of a node together. Without {@code backup.to} it starts nothing. */
final class BackupDeployment {

    private final Vertx vertx;
    private final BrokerConfig config;
    private final Bus bus;
    private final NodeMetadata metadata;
    private final NodeApis nodes;
    private final MarkerGate markers;

    BackupDeployment(Vertx vertx, BrokerConfig config, Bus bus, NodeMetadata metadata, NodeApis nodes) {
        this.vertx = vertx;
        this.config = config;
        this.bus = bus;
        this.metadata = metadata;
        this.nodes = nodes;
        this.markers = new MarkerGate(vertx);
    }

    /** For the transaction coordinators of the node. */
    MarkerGate markers() {
        return markers;
    }

    /** @param deployed takes the id of the verticle */
    Future<?> start(MeterRegistry meters, Consumer<String> deployed) {
        Optional<BackupRules> rules = BackupKeys.of(config);
        if (rules.isEmpty()) {
            return Future.succeededFuture();
        }
        int nodeId = config.node().id();
        BackupVerticle verticle = new BackupVerticle(
                rules.get(),
                new BackupPorts(
                        nodeId,
                        bus,
                        metadata.view(),
                        metadata.controller(),
                        metadata::inTouch,
                        metadata.properties()::layers,
                        new TransactionCoordinators(nodeId, bus, metadata.view(), nodes),
                        markers,
                        config.metadata().dir()));
        BackupMeters.register(meters, verticle::state);
        return vertx.deployVerticle(verticle).onSuccess(deployed::accept);
    }
}
