// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.controller.ControllerClient;
import io.tailrace.broker.transaction.MarkerGate;
import io.tailrace.broker.transaction.TransactionCoordinators;
import io.tailrace.cluster.config.ConfigLayers;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * What the backup needs from the node around it.
 *
 * @param inTouch whether the controller has heard from this node just now
 * @param layers the settings that topics inherit
 * @param spool a local directory for temporary files
 */
public record BackupPorts(
        int nodeId,
        Bus bus,
        MetadataView metadata,
        ControllerClient controller,
        BooleanSupplier inTouch,
        Function<ClusterImage, ConfigLayers> layers,
        TransactionCoordinators transactions,
        MarkerGate markers,
        Path spool) {}
