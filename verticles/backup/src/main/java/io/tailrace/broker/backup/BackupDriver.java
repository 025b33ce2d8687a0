// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.format.BackupFolder;
import io.tailrace.broker.backup.format.Catalog;
import io.tailrace.broker.backup.format.Incident;
import io.tailrace.broker.backup.format.ObjectId;
import io.tailrace.broker.backup.format.PointName;
import io.tailrace.broker.backup.format.Verification;
import io.tailrace.broker.store.Deadlines;
import io.tailrace.broker.store.StoreLostException;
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
 * Schedules the controller's work on the backup: starts {@link BackupRun}s, has them write restore points, and starts
 * the listing, verification and cleanup of the store. It owns no thread and no clock, so the simulation runs it
 * unchanged. Methods block, and only one thread may call them.
 */
final class BackupDriver {

    private static final Logger LOG = LoggerFactory.getLogger(BackupDriver.class);

    /**
     * The number of backup intervals between two listings of the store. A large backup adds one interval for each page
     * of object names.
     */
    private static final int INTERVALS_PER_LISTING = 6;

    private static final int NAMES_PER_PAGE = 1_000;
    private static final int MAX_LISTED_RANGES = 20;

    /** The driver's access to the cluster's metadata and to background threads. */
    interface Host {

        BackupSettings settings();

        /**
         * Changes the backup's settings in the metadata. Blocks until {@link #settings} shows these and all earlier
         * changes.
         */
        void change(Map<String, String> changes) throws IOException;

        BackupFolder folder(String id) throws IOException;

        ClusterCut cut(boolean acceptsPartial) throws IOException;

        /** Runs a verification pass in the background until it ends. */
        void start(VerifyPass pass);

        /** Reports that deleting expired objects has failed; it is retried later. May be called from any thread. */
        void onSweepFailed(String reason);
    }

    /**
     * @param missing the objects that the backup needs, and that the store did not list
     * @param newestMs the time of the newest catalog; 0 without one
     */
    private record Listing(Set<ObjectId> missing, Set<Long> runs, long newestMs, int names) {}

    private final Host host;
    private final BackupRun.Dependencies dependencies;
    private final BackupConfig rules;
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

    /** The start of this run or of its last verification pass, on the steady clock. */
    private long passBegunSteadyMs;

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

    /** Ends the current {@link BackupRun}. The next attempt starts a new one from the newest catalog in the store. */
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

    private long steadyMs() {
        return dependencies.steadyClock().getAsLong();
    }

    private long nowMs() {
        return dependencies.clock().getAsLong();
    }

    /**
     * Tries to write a restore point, and publishes the backup's state.
     *
     * @return the reason why no restore point was written; empty if one was
     * @throws StoreLostException if the folder has disappeared
     */
    String attempt() throws IOException {
        try {
            BackupRun current = run;
            BackupFolder folder = folder();
            if (current == null
                    || !folder.name().equals(folderName)
                    // After a long pause, another controller may have deleted the objects of this run as expired.
                    || nowMs() - wroteMs > rules.retentionMs() / 2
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
        current.incidents().limitTo(nowMs());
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

    /**
     * Returns this cluster's folder in the store, and generates its id on first use. The id is kept in the metadata, so
     * a cluster that starts on empty disks never writes to the folder of an earlier one.
     */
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

    /**
     * Starts a new {@link BackupRun} in the folder. Returns null if another cluster writes there too; this cluster has
     * then moved to a new folder.
     */
    private @Nullable BackupRun beginRun(BackupFolder folder) throws IOException {
        endRun();
        List<PointName> points = folder.points();
        long id = random.nextLong();
        BackupRun next = new BackupRun(folder, points, dependencies, id);
        // Register this run in the metadata. Waiting for that change also brings the list of earlier runs up to date,
        // so any run that is not listed afterwards belongs to another cluster.
        host.change(host.settings().register(id, next.nextTimeMs(), points));
        Optional<PointName> foreign = firstForeign(folder, host.settings().unregistered(points));
        if (foreign.isPresent()) {
            host.change(BackupSettings.leave(folder, foreign.get().timeMs(), nowMs(), random));
            return null;
        }
        if (host.settings().hasUsed(folder) && next.catalog().equals(Catalog.EMPTY)) {
            next.incidents().add(new Incident(Incident.Kind.POINTS_LOST, "", 0, nowMs(), nowMs()));
        }
        // Record the second writer in the new folder too, so that restore --list can tell the two backups apart.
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
        passBegunSteadyMs = steadyMs();
        if (!next.verification().isPassRunning()) {
            next.beginPass(Math.max(next.nextTimeMs(), host.settings().time(BackupSettings.VERIFY_REQUESTED)));
        }
        publish.accept(state(next, "the backup is starting"));
        return next;
    }

    /**
     * Returns the first restore point that another cluster wrote, if any. Points without {@link Catalog.Health} count
     * as this cluster's, because they come from earlier releases, which did not register their runs.
     */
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
        // Do not start the next verification pass until a restore point has recorded the result of the finished one.
        boolean isIdle = state.passBegunMs() == 0 || (pass == null && !state.isPassRunning());
        if (!state.isPassRunning()) {
            pass = null;
        }
        // After the clock was set back, the last pass has a time in the future.
        long sinceLastMs = Math.max(nowMs() - lastBegunMs, steadyMs() - passBegunSteadyMs);
        if (requestedMs > lastBegunMs || (isIdle && sinceLastMs >= rules.verifyIntervalMs())) {
            cancelPass();
            passBegunSteadyMs = steadyMs();
            current.beginPass(Math.max(current.nextTimeMs(), requestedMs));
            state = current.verification();
        }
        if (pass == null && state.isPassRunning()) {
            pass = new VerifyPass(folder, current.neededObjects(), state.passBegunMs(), state.passReachedMs());
            host.start(pass);
        }
    }

    private void listIfDue(BackupRun current, BackupFolder folder) {
        if (listing != null || steadyMs() < nextListingMs) {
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
            long newestMs = points.isEmpty() ? 0 : points.getLast().timeMs();
            return new Listing(missing, runsOf(points), newestMs, names[0] + points.size());
        } catch (IOException failed) {
            // Only log the failure. If the store stays unreachable, writing and verification fail too, and report it.
            LOG.debug("could not list the backup", failed);
            return new Listing(Set.of(), Set.of(), 0, 0);
        }
    }

    /**
     * Reports the missing objects that a finished listing has found. Returns false if the folder has restore points of
     * an unknown run, which may come from another cluster.
     */
    private boolean applyListing(BackupRun current) {
        if (listing == null || !listing.isDone()) {
            return true;
        }
        Listing found = listing.join();
        listing = null;
        nextListingMs = steadyMs() + rules.intervalMs() * (INTERVALS_PER_LISTING + found.names() / NAMES_PER_PAGE);
        // A former controller may finish its last point after this run has begun. If its clock is ahead,
        // a restore would take that point for the newest.
        current.continueAfter(found.newestMs());
        current.onDamage(found.missing().stream()
                .map(it -> new VerifyPass.Damage(
                        BackupFolder.DATA, it, true, "the object " + folderName + "/data/" + it.leaf() + " is missing"))
                .toList());
        return seenRuns.containsAll(found.runs());
    }

    private void sweepIfDue(BackupFolder folder, Catalog catalog) {
        long nowMs = nowMs();
        if (steadyMs() < nextSweepMs || !sweep.isDone()) {
            return;
        }
        nextSweepMs = steadyMs() + Math.min(PointRetention.HOUR_MS, rules.retentionMs() / 4);
        // While restore points are partial, extend the retention so that the last point with all records is not
        // deleted.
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
        List<String> skipped = catalog.missing(any -> true);
        skipped.stream().limit(MAX_LISTED_RANGES).forEach(range -> faults.add("the backup lacks records: " + range));
        if (skipped.size() > MAX_LISTED_RANGES) {
            faults.add("the backup lacks " + (skipped.size() - MAX_LISTED_RANGES) + " more ranges of offsets");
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
