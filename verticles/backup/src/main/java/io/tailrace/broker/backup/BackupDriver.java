// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.format.BackupFolder;
import io.tailrace.broker.backup.format.Catalog;
import io.tailrace.broker.backup.format.Incident;
import io.tailrace.broker.backup.format.ObjectId;
import io.tailrace.broker.backup.format.PointName;
import io.tailrace.broker.backup.format.Verification;
import io.tailrace.broker.backup.store.Deadlines;
import io.tailrace.broker.backup.store.StoreLostException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides the controller's work on the backup: begins {@link BackupRun}s, has them make points, and schedules the checks of the store. It
 * owns no thread and no clock, so the simulation runs it unchanged. Methods block, and only one thread may call them.
 */
final class BackupDriver {

    private static final Logger LOG = LoggerFactory.getLogger(BackupDriver.class);

    /** The folder is listed every six intervals, and one interval later for each page of names. */
    private static final int INTERVALS_PER_LISTING = 6;

    private static final int NAMES_PER_PAGE = 1_000;

    /** The cluster and the threads around the driver. */
    interface Host {

        BackupSettings settings();

        /** Returns when {@link #settings} shows the changes, and with them all earlier ones. */
        void change(Map<String, String> changes) throws IOException;

        BackupFolder folder(String id) throws IOException;

        ClusterCut cut(boolean acceptsPartial) throws IOException;

        /** Steps through the pass in the background, until it ends. */
        void start(VerifyPass pass);

        /** May be called from any thread. The next sweep tries again. */
        void onSweepFailed(String reason);
    }

    /** @param missing needed objects that the listing lacks */
    private record Listing(Set<ObjectId> missing, Set<Long> runs, int names) {}

    private final Host host;
    private final BackupRun.Dependencies dependencies;
    private final BackupRules rules;
    private final Executor background;
    private final RandomGenerator random;
    private final Consumer<BackupState> publish;

    private @Nullable BackupRun run;
    private @Nullable VerifyPass pass;
    private @Nullable CompletableFuture<Listing> listing;
    private CompletableFuture<Void> sweep = CompletableFuture.completedFuture(null);
    private volatile String sweepFailure = "";
    private String folderName = "";
    private Set<Long> seenRuns = Set.of();
    private long wroteMs;
    private long nextListingMs;
    private long nextSweepMs;

    BackupDriver(
            Host host,
            BackupRun.Dependencies dependencies,
            Executor background,
            RandomGenerator random,
            Consumer<BackupState> publish) {
        this.host = host;
        this.dependencies = dependencies;
        this.rules = dependencies.rules();
        this.background = background;
        this.random = random;
        this.publish = publish;
    }

    /** Ends the current run. The next attempt reads the store again. */
    void endRun() {
        run = null;
        listing = null;
        cancelPass();
    }

    private void cancelPass() {
        if (pass != null) {
            pass.cancel();
            pass = null;
        }
    }

    private long nowMs() {
        return dependencies.clock().getAsLong();
    }

    /**
     * Tries to make a point, and publishes the state.
     *
     * @return why there is no new point; empty if there is one
     * @throws StoreLostException if the folder has disappeared
     */
    String attempt() throws IOException {
        try {
            BackupRun current = run;
            BackupFolder folder = folder();
            if (current == null
                    || !folder.name().equals(folderName)
                    || nowMs() - wroteMs > rules.retentionMs() / 2 // a successor's sweep may have deleted its objects
                    || !applyListing(current)) {
                current = beginRun(folder);
                if (current == null) {
                    return "another cluster writes to " + folder.name();
                }
            }
            return round(current, folder);
        } catch (PointWriter.FolderLostException | StoreLostException lost) {
            endRun();
            throw lost;
        }
    }

    /** Returns the state after a failed attempt. */
    BackupState failed(BackupState last, String reason) {
        return run == null ? last.with(reason) : state(run, reason);
    }

    private String round(BackupRun current, BackupFolder folder) throws IOException {
        current.incidents().remove(host.settings().time(BackupSettings.CLEARED), nowMs() - rules.retentionMs());
        verify(current, folder);
        listIfDue(current, folder);
        ClusterCut cut = host.cut(current.acceptsPartial());
        String obstacle = current.round(cut).orElse("");
        wroteMs = nowMs();
        publish.accept(state(current, obstacle));
        if (!host.settings().hasUsed(folder)) {
            host.change(Map.of(BackupSettings.USED, BackupSettings.location(folder)));
        }
        sweepIfDue(folder, current.catalog());
        if (obstacle.isEmpty()) {
            current.rewrite(cut);
        }
        return obstacle;
    }

    /** The id is in the metadata, so a cluster that begins on empty disks never writes to the folder of an earlier one. */
    private BackupFolder folder() throws IOException {
        if (host.settings().id().isEmpty()) {
            host.change(BackupSettings.newFolder(nowMs(), random));
        }
        BackupFolder folder = host.folder(host.settings().id().orElse(""));
        if (host.settings().hasUsed(folder)) {
            folder.store().requireFolder(folder.name());
        }
        return folder;
    }

    /** Returns null if the folder has a second writer. The cluster has then moved to a new one. */
    private @Nullable BackupRun beginRun(BackupFolder folder) throws IOException {
        endRun();
        List<PointName> points = folder.points();
        long id = random.nextLong();
        BackupRun next = new BackupRun(folder, points, dependencies, id);
        // After this change, the settings have every run of this cluster that wrote one of these points.
        host.change(host.settings().register(id, next.nextTimeMs(), points));
        Optional<PointName> foreign = firstForeign(folder, host.settings().unregistered(points));
        if (foreign.isPresent()) {
            host.change(BackupSettings.leave(folder, foreign.get().timeMs(), nowMs(), random));
            return null;
        }
        if (host.settings().hasUsed(folder) && next.catalog().equals(Catalog.EMPTY)) {
            next.incidents().add(new Incident(Incident.Kind.POINTS_LOST, "", 0, nowMs(), nowMs()));
        }
        // The new folder stores it too, so that restore --list can tell the two backups apart.
        host.settings()
                .secondWriter()
                .filter(it -> points.isEmpty() && it.timeMs() > host.settings().time(BackupSettings.CLEARED))
                .ifPresent(next.incidents()::add);
        run = next;
        folderName = folder.name();
        seenRuns = runsOf(points);
        seenRuns.add(id);
        wroteMs = nowMs();
        nextListingMs = 0;
        nextSweepMs = 0;
        if (!next.verification().isPassRunning()) {
            next.beginPass(Math.max(next.nextTimeMs(), host.settings().time(BackupSettings.VERIFY_REQUESTED)));
        }
        publish.accept(state(next, "the backup is starting"));
        return next;
    }

    /** Releases that write no {@link Catalog.Health} do not register their runs either, so their points count as this cluster's. */
    private static Optional<PointName> firstForeign(BackupFolder folder, List<PointName> unregistered)
            throws IOException {
        for (List<PointName> ofRun : unregistered.stream()
                .collect(Collectors.groupingBy(PointName::run, LinkedHashMap::new, Collectors.toList()))
                .values()) {
            if (folder.readNewest(ofRun, (point, damage) -> {})
                    .flatMap(it -> it.catalog().health())
                    .isPresent()) {
                return Optional.of(ofRun.getFirst());
            }
        }
        return Optional.empty();
    }

    private static Set<Long> runsOf(List<PointName> points) {
        return points.stream().map(PointName::run).collect(Collectors.toCollection(HashSet::new));
    }

    private void verify(BackupRun current, BackupFolder folder) {
        if (pass != null) {
            current.onFindings(pass.drain());
        }
        Verification state = current.verification();
        long lastBegunMs = Math.max(state.verifiedMs(), state.passBegunMs());
        long requestedMs = host.settings().time(BackupSettings.VERIFY_REQUESTED);
        // A finished pass first gets the chance to count, with the next point.
        boolean isIdle = state.passBegunMs() == 0 || (pass == null && !state.isPassRunning());
        if (!state.isPassRunning()) {
            pass = null;
        }
        if (requestedMs > lastBegunMs || (isIdle && nowMs() - lastBegunMs >= rules.verifyIntervalMs())) {
            cancelPass();
            current.beginPass(Math.max(current.nextTimeMs(), requestedMs));
            state = current.verification();
        }
        if (pass == null && state.isPassRunning()) {
            pass = new VerifyPass(folder, current.neededObjects(), state.passBegunMs(), state.passReachedMs());
            host.start(pass);
        }
    }

    private void listIfDue(BackupRun current, BackupFolder folder) {
        if (listing != null || nowMs() < nextListingMs) {
            return;
        }
        Set<ObjectId> missing = new HashSet<>(current.neededObjects().keySet());
        listing = CompletableFuture.supplyAsync(() -> list(folder, missing), background);
    }

    private static Listing list(BackupFolder folder, Set<ObjectId> missing) {
        try {
            int[] names = {0};
            folder.list(BackupFolder.DATA, leaf -> {
                names[0]++;
                ObjectId.parse(leaf).ifPresent(missing::remove);
            });
            List<PointName> points = folder.points();
            return new Listing(missing, runsOf(points), names[0] + points.size());
        } catch (IOException failed) {
            // A store that stays unreachable also fails the points and the verification, which report it.
            LOG.debug("could not list the backup", failed);
            return new Listing(Set.of(), Set.of(), 0);
        }
    }

    /** Returns false if the folder has points of a new run, which may be a second writer. */
    private boolean applyListing(BackupRun current) {
        if (listing == null || !listing.isDone()) {
            return true;
        }
        Listing found = listing.join();
        listing = null;
        nextListingMs = nowMs() + rules.intervalMs() * (INTERVALS_PER_LISTING + found.names() / NAMES_PER_PAGE);
        current.onDamage(found.missing().stream()
                .map(it -> new VerifyPass.Damage(
                        BackupFolder.DATA, it, true, "the object " + folderName + "/data/" + it.leaf() + " is missing"))
                .toList());
        return seenRuns.containsAll(found.runs());
    }

    private void sweepIfDue(BackupFolder folder, Catalog catalog) {
        long nowMs = nowMs();
        if (nowMs < nextSweepMs || !sweep.isDone()) {
            return;
        }
        nextSweepMs = nowMs + Math.min(PointRetention.HOUR_MS, rules.retentionMs() / 4);
        // Partial points do not replace the last whole one.
        long retentionMs = catalog.partialSinceMs() > Catalog.NEVER
                ? Math.max(rules.retentionMs(), nowMs - catalog.partialSinceMs())
                : rules.retentionMs();
        sweep = CompletableFuture.runAsync(
                () -> {
                    try {
                        new FolderSweep(folder, retentionMs).sweep(catalog, nowMs);
                        sweepFailure = "";
                    } catch (IOException | RuntimeException failed) {
                        sweepFailure = Deadlines.reason(failed);
                        host.onSweepFailed(sweepFailure);
                    }
                },
                background);
    }

    private BackupState state(BackupRun current, String obstacle) {
        Catalog catalog = current.catalog();
        Verification verification = current.verification();
        List<String> faults = new ArrayList<>();
        if (verification.unrepaired() > 0) {
            faults.add("the newest point needs %d damaged or missing objects; the cluster uploads their records again"
                    .formatted(verification.unrepaired()));
        }
        if (pass != null && !pass.failure().isEmpty()) {
            faults.add("the backup cannot be read back: " + pass.failure());
        }
        String lag = current.lagReason().isEmpty() ? catalog.lag() : catalog.lag() + " (" + current.lagReason() + ")";
        return new BackupState(
                folderName,
                catalog.lastPointMs(),
                catalog.bytes(),
                obstacle.isEmpty() ? lag : obstacle,
                catalog.laggingSinceMs(),
                verification.verifiedMs(),
                pass == null ? 0 : pass.remaining(),
                faults,
                current.incidents().list(),
                sweepFailure.isEmpty()
                        ? List.of()
                        : List.of("the store grows, because old objects cannot be deleted: " + sweepFailure));
    }
}
