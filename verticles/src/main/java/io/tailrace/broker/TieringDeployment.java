// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.RemoteStorageKeys;
import io.tailrace.broker.log.RemoteStore;
import io.tailrace.broker.metrics.RemoteStorageMeters;
import io.tailrace.broker.tiered.RemoteReader;
import io.tailrace.broker.tiered.TieringPorts;
import io.tailrace.broker.tiered.TieringRules;
import io.tailrace.broker.tiered.TieringStatus;
import io.tailrace.broker.tiered.TieringVerticle;
import io.tailrace.log.disk.Disk;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Optional;

/** Puts the tiered storage of a node together. Without {@code remote.storage.to} it starts nothing. */
final class TieringDeployment {
    private final Vertx vertx;
    private final TieringStatus status = new TieringStatus();
    private final Optional<RemoteReader> reader;
    private final Optional<TieringVerticle> tiering;

    TieringDeployment(
            Vertx vertx,
            BrokerConfig config,
            ClusterLinks links,
            Bus bus,
            NodeMetadata metadata,
            Disk disk,
            MeterRegistry meters) {
        this.vertx = vertx;
        RemoteStorageMeters.register(meters, status);
        Optional<TieringRules> rules = RemoteStorageKeys.of(config);
        this.reader = rules.map(
                it -> new RemoteReader(it, () -> links.remoteStore(vertx, it), metadata.view(), disk, status));
        this.tiering = rules.map(it -> new TieringVerticle(
                it,
                new TieringPorts(
                        config.node().id(),
                        bus,
                        metadata.view(),
                        metadata.controller(),
                        metadata.properties()::layers,
                        () -> links.remoteStore(vertx, it),
                        status)));
    }

    /** Returns the store for the shards, which must start after {@link #downloads}. */
    Optional<RemoteStore> store() {
        return reader.map(it -> it);
    }

    List<String> problems() {
        return status.problems();
    }

    Component downloads() {
        return Component.verticle("remote reads", vertx, reader::orElseThrow, new DeploymentOptions())
                .onlyIf(reader.isPresent());
    }

    Component uploads() {
        return Component.verticle("tiering", vertx, tiering::orElseThrow, new DeploymentOptions())
                .onlyIf(tiering.isPresent());
    }
}
