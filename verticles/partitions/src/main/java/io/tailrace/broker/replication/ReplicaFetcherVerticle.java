// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import io.netty.channel.EventLoop;
import io.tailrace.cluster.replication.LeaderChanges;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.internal.ContextInternal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Replicates the partitions that this node follows, with one {@link LeaderFetcher} for each leader and {@link Lane}. Lanes
 * with the same index share an event loop. When the cluster image changes a leader's partitions, its fetchers are woken at once.
 */
public final class ReplicaFetcherVerticle extends VerticleBase {

    private final ReplicaDependencies deps;
    private final ReplicaCopyThrottle pace;
    private final LeaderChanges leaderChanges;
    private final Map<Integer, LeaderLanes> leaders = new HashMap<>();
    private final List<ContextInternal> contexts = new ArrayList<>();

    private boolean imageScheduled;
    private volatile boolean stopping;

    public ReplicaFetcherVerticle(ReplicaDependencies deps) {
        this.deps = deps;
        this.leaderChanges = new LeaderChanges(deps.nodeId());
        this.pace = new ReplicaCopyThrottle(
                deps.nodeId(), deps.recopyBytesPerSecond(), deps.moveBytesPerSecond(), SteadyClock.nowMs());
    }

    @Override
    public Future<?> start() {
        ContextInternal own = (ContextInternal) context;
        contexts.add(own);
        while (contexts.size() < Lane.maxCount(deps.bus().shardCount())) {
            EventLoop loop = Lane.nextLoop(
                    vertx,
                    contexts.stream().map(ContextInternal::nettyEventLoop).toList());
            contexts.add(own.toBuilder().withEventLoop(loop).build());
        }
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
            leaders.computeIfAbsent(leader, node -> new LeaderLanes(contexts, deps, node, pace))
                    .wakeUp();
        }
        leaders.values().forEach(LeaderLanes::update);
    }

    @Override
    public Future<?> stop() {
        stopping = true;
        return Future.all(leaders.values().stream().map(LeaderLanes::stop).toList());
    }
}
