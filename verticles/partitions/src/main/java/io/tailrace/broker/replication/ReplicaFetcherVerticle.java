// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import io.tailrace.cluster.replication.LeaderChanges;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import java.util.HashMap;
import java.util.Map;

/**
 * Replicates the partitions that this node follows, with one {@link LeaderFetcher} for each leader. When the cluster image
 * changes a fetcher's partitions, that fetcher is woken at once.
 */
public final class ReplicaFetcherVerticle extends VerticleBase {

    private final ReplicaDependencies deps;
    private final CopyPace pace;
    private final LeaderChanges leaderChanges;
    private final Map<Integer, LeaderFetcher> fetchers = new HashMap<>();

    private boolean imageScheduled;
    private volatile boolean stopping;

    public ReplicaFetcherVerticle(ReplicaDependencies deps) {
        this.deps = deps;
        this.leaderChanges = new LeaderChanges(deps.nodeId());
        this.pace = new CopyPace(
                deps.nodeId(), deps.recopyBytesPerSecond(), deps.moveBytesPerSecond(), SteadyClock.nowMs());
    }

    @Override
    public Future<?> start() {
        deps.metadata().onChange(image -> {
            if (!stopping) {
                context.runOnContext(changed -> scheduleImage());
            }
        });
        onImage();
        return Future.succeededFuture();
    }

    /**
     * Schedules the update to the newest cluster metadata. If several images arrive before it runs, only the last one
     * is applied.
     */
    private void scheduleImage() {
        if (!imageScheduled) {
            imageScheduled = true;
            context.runOnContext(scheduled -> {
                imageScheduled = false;
                onImage();
            });
        }
    }

    private void onImage() {
        if (stopping || deps.brokerEpoch() < 0) {
            return;
        }
        for (int leader : leaderChanges.since(deps.metadata().image())) {
            fetchers.computeIfAbsent(leader, node -> new LeaderFetcher(vertx, deps, node, pace))
                    .wakeUp();
        }
    }

    @Override
    public Future<?> stop() {
        stopping = true;
        fetchers.values().forEach(LeaderFetcher::stop);
        return Future.succeededFuture();
    }
}
