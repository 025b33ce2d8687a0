// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.controller.ControllerClient;
import io.tailrace.cluster.config.ConfigLayers;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.log.LogDirectories;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;

/**
 * What a log shard needs from the node around it.
 *
 * @param incarnationId identifies this process. A metadata image that does not have it predates the process's
 *     registration
 * @param layers returns the settings that topics inherit on this node
 * @param meters the shard's metrics
 * @param onLogLost called from a shard's thread when a log went offline: acknowledged records may be missing from this
 *     node's disks
 * @param onCorruption called from a shard's thread when it finds a corrupt log, whose repair may take only a moment
 * @param onBroken called from a shard's thread, with the reason, when the node must stop: no log directory is left, or
 *     the shard met a bug
 */
public record ShardDependencies(
        Bus bus,
        MetadataView metadata,
        LogDirectories directories,
        Function<ClusterImage, ConfigLayers> layers,
        LogMetrics meters,
        Consumer<Throwable> onBroken,
        Runnable onLogLost,
        Runnable onCorruption,
        ControllerClient controller,
        Uuid incarnationId,
        LogDirMoveThrottle movePace,
        Optional<RemoteStore> remoteStore) {}
