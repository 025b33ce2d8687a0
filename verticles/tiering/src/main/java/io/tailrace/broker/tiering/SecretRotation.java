// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.broker.store.Deadlines;
import io.tailrace.broker.tiering.FolderKeys.Marker;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the secret of the remote store, while this node is the controller and has previous secrets. It waits until all
 * nodes have the new secret, puts both keys into the marker, and runs {@link RewritePass}es until one finds nothing to
 * do. Then it takes the old key out of the marker. The store has all the state, so any controller can continue. Use it
 * from one Vert.x context; any thread may call {@link #progress}.
 */
final class SecretRotation {
    private static final Logger LOG = LoggerFactory.getLogger(SecretRotation.class);
    private static final long RETRY_MS = 2_000;
    private static final long RECHECK_MS = 60_000;
    private static final long REPAIR_CHECK_MS = 5_000;
    private static final String DROP = "no object needs remote.storage.previous.secrets; remove that setting";

    private final Vertx vertx;
    private final TieringSettings settings;
    private final TieringDependencies dependencies;
    private final StoreThreads threads;
    private final StorePeers peers;

    private volatile Progress progress = Progress.NONE;

    /** The running pass, or a finished one that needs a successor. */
    private volatile @Nullable RewritePass pass;

    /** The key of {@code remote.storage.secret}. */
    private String wantedKey = "";

    /** The key that a pass of this node has found on all objects. */
    private String verifiedKey = "";

    private long nextRepairCheckMs = Long.MIN_VALUE;
    private boolean isBusy;
    private boolean isStopped;

    SecretRotation(
            Vertx vertx,
            TieringSettings settings,
            TieringDependencies dependencies,
            StoreThreads threads,
            StorePeers peers) {
        this.vertx = vertx;
        this.settings = settings;
        this.dependencies = dependencies;
        this.threads = threads;
        this.peers = peers;
    }

    Progress progress() {
        RewritePass last = pass;
        List<String> damages = last == null ? List.of() : last.damages();
        return progress.plus(new Progress(
                List.of(),
                damages.stream()
                        .map(it -> "an object cannot get the new secret until it is repaired or deleted: " + it)
                        .toList()));
    }

    void stop() {
        isStopped = true;
    }

    /** Tells the controller whether this node has both keys of a rotation; see {@link StorePeers.CanChangeKey}. */
    Future<Boolean> canChange(StorePeers.CanChangeKey call) {
        return dependencies
                .metadata()
                .image()
                .remote()
                .storeId()
                .map(id -> threads.run(
                        id,
                        folder -> folder.keys().current().equals(call.to())
                                && folder.keys().has(call.from())))
                .orElseGet(() -> Future.succeededFuture(false));
    }

    void tick() {
        forgetRepaired();
        if (isBusy || isStopped || settings.secret().previous().isEmpty()) {
            return;
        }
        Uuid storeId = dependencies.metadata().image().remote().storeId().orElse(null);
        if (storeId == null || !isController()) {
            pass = null;
            verifiedKey = "";
            progress = Progress.NONE;
            return;
        }
        isBusy = true;
        RewritePass last = pass;
        (last == null || last.isDone() ? plan(storeId) : step(storeId, last))
                .otherwise(cause -> {
                    progress = new Progress(
                            progress.notes(),
                            List.of("the change of the secret is paused: " + Deadlines.reason(cause)));
                    return RETRY_MS;
                })
                .onSuccess(delayMs -> {
                    if (!isStopped) {
                        vertx.setTimer(Math.max(1, delayMs), id -> {
                            isBusy = false;
                            tick();
                        });
                    }
                });
    }

    /** A pass can take hours, and a repaired object must not be reported for that long. */
    private void forgetRepaired() {
        RewritePass last = pass;
        Uuid storeId = dependencies.metadata().image().remote().storeId().orElse(null);
        if (last == null || last.damages().isEmpty() || storeId == null || SteadyClock.nowMs() < nextRepairCheckMs) {
            return;
        }
        nextRepairCheckMs = Long.MAX_VALUE;
        threads.run(storeId, folder -> {
                    last.forgetRepaired(folder);
                    return true;
                })
                .onFailure(cause -> LOG.debug("the damaged objects cannot be checked", cause))
                .onComplete(done -> nextRepairCheckMs = SteadyClock.nowMs() + REPAIR_CHECK_MS);
    }

    private boolean isController() {
        return dependencies.metadata().image().controllerId() == dependencies.nodeId();
    }

    /** Chooses the next phase from the marker. This and the other steps return the delay before the next step. */
    private Future<Long> plan(Uuid storeId) {
        record Found(Marker marker, String wanted) {}
        return threads.run(
                        storeId,
                        folder -> new Found(folder.check(), folder.keys().current()))
                .compose(found -> {
                    Marker marker = found.marker();
                    wantedKey = found.wanted();
                    RewritePass last = pass;
                    pass = last != null && last.marker().equals(marker) ? last.next() : null;
                    if (pass != null) {
                        return Future.succeededFuture(0L);
                    }
                    if (!marker.isChanging() && !marker.key().equals(found.wanted())) {
                        return begin(storeId, marker, new Marker(found.wanted(), marker.key()));
                    }
                    if (marker.isChanging() || !marker.key().equals(verifiedKey)) {
                        pass = new RewritePass(marker);
                        return Future.succeededFuture(0L);
                    }
                    ClusterImage image = dependencies.metadata().image();
                    return threads.run(storeId, folder -> describeAttached(folder, image))
                            .onSuccess(notes ->
                                    progress = new Progress(notes.isEmpty() ? List.of(DROP) : notes, List.of()))
                            .map(Math.min(RECHECK_MS, settings.retentionCheckMs()));
                });
    }

    private Future<Long> begin(Uuid storeId, Marker from, Marker to) {
        Set<Integer> nodes = dependencies.metadata().image().brokers().keySet();
        return peers.dissenters(nodes, new StorePeers.CanChangeKey(from.key(), to.key()))
                .compose(waiting -> {
                    if (waiting.isEmpty()) {
                        return changeMarker(storeId, from, to);
                    }
                    progress = new Progress(
                            List.of("the store changes to the new secret when the nodes " + waiting
                                    + " run with the same remote.storage.secret and remote.storage.previous.secrets"),
                            List.of());
                    return Future.succeededFuture(RETRY_MS);
                });
    }

    private Future<Long> changeMarker(Uuid storeId, Marker from, Marker to) {
        return !isController()
                ? Future.succeededFuture(0L)
                : threads.run(storeId, folder -> {
                    if (folder.keys().changeMarker(from, to)) {
                        LOG.info(describeChange(to, folder.keys().current()));
                    }
                    return 0L;
                });
    }

    /** Returns the log message for a new marker. A change that was open when the secret changed again ends first. */
    static String describeChange(Marker to, String wantedKey) {
        if (to.isChanging()) {
            return "all nodes have the new secret of the remote store; its objects are being rewritten";
        }
        return to.key().equals(wantedKey)
                ? "all objects in the cluster's folder of the remote store have the new secret"
                : "an earlier change of the remote store's secret has ended. The objects still need"
                        + " remote.storage.previous.secrets, and are now rewritten again";
    }

    /** Returns the notes about a pass for the status. */
    static List<String> describePass(RewritePass pass, String wantedKey) {
        String count = "pass " + pass.number() + " has up to " + pass.remaining()
                + " objects left. Each pass visits all objects, until one finds nothing to rewrite";
        return List.of(
                "objects may still need a previous secret, or be unencrypted. Keep remote.storage.previous.secrets"
                        + " until all are rewritten and checked",
                pass.marker().key().equals(wantedKey)
                        ? count
                        : "an earlier change of the secret ends first, and then the passes begin again; " + count);
    }

    private Future<Long> step(Uuid storeId, RewritePass running) {
        long startNanos = System.nanoTime();
        return threads.run(storeId, running::step).compose(bytes -> {
            progress = new Progress(describePass(running, wantedKey), List.of());
            if (!running.isDone()) {
                long spentMs = (System.nanoTime() - startNanos) / 1_000_000;
                return Future.succeededFuture(bytes * 1_000 / settings.rewriteBytesPerSecond() - spentMs);
            }
            Marker marker = running.marker();
            if (!running.isClean()) {
                return Future.succeededFuture(
                        running.damages().isEmpty() ? 0 : Math.min(RECHECK_MS, settings.retentionCheckMs()));
            }
            pass = null;
            verifiedKey = marker.key();
            return marker.isChanging()
                    ? changeMarker(storeId, marker, Marker.of(marker.key()))
                    : Future.succeededFuture(0L);
        });
    }

    /** The objects of attached topics belong to another cluster, and are never rewritten. */
    private static List<String> describeAttached(ClusterFolder folder, ClusterImage image) throws IOException {
        Set<Uuid> origins = new TreeSet<>();
        image.remote().logs().values().stream()
                .flatMap(logs -> logs.values().stream())
                .flatMap(log -> log.neededOrigins().stream())
                .map(RemoteLog.Origin::storeId)
                .forEach(origins::add);
        List<String> notes = new ArrayList<>();
        for (Uuid origin : origins) {
            FolderKeys keys = folder.keys(ClusterFolder.foreign(origin, ""));
            if (!keys.checkIfPresent().equals(Marker.of(keys.current()))) {
                notes.add(
                        "the attached objects in " + ClusterFolder.PREFIX + origin
                                + " need remote.storage.previous.secrets until they have expired, or their topics are recalled");
            }
        }
        return notes;
    }
}
