// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiered;

import io.tailrace.broker.time.SteadyClock;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.RemoteImage;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The work on the cluster's folder as a whole. Every node checks that it can reach it. The controller's node creates it,
 * and deletes the logs that have ended.
 */
final class FolderCare {
    private static final long CHECK_INTERVAL_MS = 60_000;
    private static final long RETRY_MS = 5_000;

    private final TieringRules rules;
    private final TieringPorts ports;
    private final StoreThreads threads;

    /** The folder that this node has created and read back, until the controller has decided. */
    private @Nullable Uuid proposedId;

    /** The logs at the last tick, or null if this node was not the controller. */
    private @Nullable RemoteImage seen;

    private long nextCheckMs = Long.MIN_VALUE;
    private long nextSweepMs;
    private boolean isBusy;

    FolderCare(TieringRules rules, TieringPorts ports, StoreThreads threads) {
        this.rules = rules;
        this.ports = ports;
        this.threads = threads;
    }

    void tick(ClusterImage image, boolean hasTieredTopics) {
        if (isBusy) {
            return;
        }
        long nowMs = SteadyClock.nowMs();
        boolean isController = image.controllerId() == ports.nodeId();
        if (seen == null || hasEndedLogs(seen, image.remote())) {
            nextSweepMs = nowMs;
        }
        seen = isController ? image.remote() : null;
        Uuid storeId = image.remote().storeId().orElse(null);
        if (storeId == null) {
            if (isController && hasTieredTopics) {
                run(TieringStatus.Operation.CHECK, claim());
            }
        } else if (nowMs >= nextCheckMs) {
            nextCheckMs = nowMs + CHECK_INTERVAL_MS;
            run(
                    TieringStatus.Operation.CHECK,
                    inStore(storeId, ClusterFolder::check)
                            .onFailure(cause -> nextCheckMs = SteadyClock.nowMs() + RETRY_MS));
        } else if (isController && nowMs >= nextSweepMs) {
            nextSweepMs = nowMs + rules.sweepIntervalMs();
            run(TieringStatus.Operation.DELETE, sweep(storeId, image));
        }
    }

    private static boolean hasEndedLogs(RemoteImage before, RemoteImage now) {
        return !now.logs().keySet().containsAll(before.logs().keySet());
    }

    /** The folder exists before the metadata names it, so a node that does not find it has another store. */
    private Future<?> claim() {
        Uuid id = proposedId == null ? Uuid.randomUuid() : proposedId;
        Future<Void> created = proposedId == null ? inStore(id, ClusterFolder::create) : Future.succeededFuture();
        return created.onSuccess(verified -> proposedId = id)
                .compose(verified -> ports.submit(new ControllerRequest.ClaimRemoteStore(id)))
                .compose(decided -> ports.metadata().image().remote().storeId().equals(Optional.of(id))
                        ? Future.succeededFuture()
                        : inStore(id, ClusterFolder::remove));
    }

    private Future<?> sweep(Uuid storeId, ClusterImage image) {
        return threads.run(storeId, folder -> {
                    folder.check();
                    return new Sweep(folder, image).endedLogs();
                })
                .onComplete(found -> {
                    if (found.failed() || found.result() > 0) { // an upload may have been in flight
                        long delayMs =
                                found.failed() ? RETRY_MS : Math.min(rules.retentionCheckMs(), rules.sweepIntervalMs());
                        nextSweepMs = SteadyClock.nowMs() + delayMs;
                    }
                });
    }

    private interface Action {
        void run(ClusterFolder folder) throws IOException;
    }

    private Future<Void> inStore(Uuid storeId, Action action) {
        return threads.run(storeId, folder -> {
                    action.run(folder);
                    return true;
                })
                .mapEmpty();
    }

    private void run(TieringStatus.Operation operation, Future<?> work) {
        isBusy = true;
        work.onSuccess(done -> ports.status().succeeded(operation, rules.address()))
                .onFailure(cause -> ports.status().failed(operation, rules.address(), cause))
                .onComplete(done -> isBusy = false);
    }
}
