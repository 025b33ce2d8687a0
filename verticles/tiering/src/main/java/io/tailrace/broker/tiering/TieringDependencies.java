// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.controller.ControllerClient;
import io.tailrace.broker.partitions.SyncPriority;
import io.tailrace.broker.store.ObjectStore;
import io.tailrace.cluster.config.ConfigLayers;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.Outcome;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The components of the node that tiered storage depends on.
 *
 * @param layers returns the node's effective settings for a metadata image
 * @param stores opens a connection to the remote store
 */
public record TieringDependencies(
        int nodeId,
        Bus bus,
        MetadataView metadata,
        ControllerClient controller,
        Function<ClusterImage, ConfigLayers> layers,
        Supplier<ObjectStore> stores,
        SyncPriority priority,
        TieringStatus status,
        BackupCopy backup) {
    private static final long CONTROLLER_TIMEOUT_MS = 10_000;
    private static final long CONFIRMATION_DELAY_MS = 2_000;

    /**
     * Sends a metadata change to the controller, and succeeds once this node has applied it. A failure leaves the
     * outcome unknown: the change may still be committed.
     */
    Future<Void> submit(ControllerRequest request) {
        return controller.submit(request, CONTROLLER_TIMEOUT_MS).compose(reply -> {
            Outcome outcome = reply instanceof ControllerReply.Refused refused
                    ? refused.outcome()
                    : ((ControllerReply.Done) reply).outcome();
            return outcome.isOk()
                    ? Future.succeededFuture()
                    : Future.failedFuture(
                            new IOException("the controller returned " + outcome.error() + ": " + outcome.message()));
        });
    }

    /**
     * Sends a request that changes nothing, and succeeds if the current controller has accepted it. A controller answers
     * such a request without its quorum, even if it was replaced during a pause. So the request is repeated after a time
     * in which a replaced controller learns of that. Call it on a Vert.x context.
     */
    Future<Void> confirm(ControllerRequest request) {
        Vertx vertx = Vertx.currentContext().owner();
        return submit(request)
                .compose(accepted -> vertx.timer(CONFIRMATION_DELAY_MS))
                .compose(later -> submit(request));
    }

    /** Pauses a thread that has read a segment for this long, if producers need the disk. */
    void yieldToSyncs(long readNanos) {
        long pauseNanos = priority.pauseNanos(readNanos);
        if (pauseNanos > 0) {
            LockSupport.parkNanos(pauseNanos);
        }
    }
}
