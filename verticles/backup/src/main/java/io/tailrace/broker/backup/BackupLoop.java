// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.format.BackupFolder;
import io.tailrace.broker.backup.format.Catalog;
import io.tailrace.broker.backup.format.ObjectId;
import io.tailrace.broker.backup.store.Deadlines;
import io.tailrace.cluster.config.TopicConfigs;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.MirrorState;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes a point in each interval while this node is the controller, on a thread of its own, and sweeps the folder on another. */
final class BackupLoop {

    private static final Logger LOG = LoggerFactory.getLogger(BackupLoop.class);

    private static final long FIRST_RETRY_MS = 100;
    private static final long COMPACTED_SLACK_BYTES = 16 << 20;

    /** Elections and new topics cost a few attempts; only more failures in a row are logged. */
    private static final int QUIET_FAILURES = 7;

    private final BackupRules rules;
    private final BackupPorts ports;
    private final FolderKeeper folders;
    private final BackupNodes nodes;
    private final Deadlines deadlines;
    private final Supplier<BackupState> state;
    private final Consumer<BackupState> publish;
    private final SecureRandom random = new SecureRandom();
    private final ScheduledThreadPoolExecutor rounds = new ScheduledThreadPoolExecutor(
            1,
            Thread.ofPlatform().name("tailrace-backup").daemon().factory(),
            new ThreadPoolExecutor.DiscardPolicy()); // only after the stop
    private final ExecutorService sweeper = Executors.newSingleThreadExecutor(
            Thread.ofPlatform().name("tailrace-backup-sweep").daemon().factory());

    /** Another node has been the controller since the run began, and may have written newer catalogs. */
    private volatile boolean isOutdated;

    private @Nullable BackupRun run;
    private long wroteMs;
    private int failures;
    private String logged = "";
    private long nextSweepMs;
    private CompletableFuture<Set<ObjectId>> sweep = CompletableFuture.completedFuture(Set.of());

    BackupLoop(
            BackupRules rules,
            BackupPorts ports,
            FolderKeeper folders,
            BackupNodes nodes,
            Deadlines deadlines,
            Supplier<BackupState> state,
            Consumer<BackupState> publish) {
        this.rules = rules;
        this.ports = ports;
        this.folders = folders;
        this.nodes = nodes;
        this.deadlines = deadlines;
        this.state = state;
        this.publish = publish;
    }

    void start() {
        ports.metadata().onChange(image -> {
            if (image.controllerId() != ports.nodeId()) {
                isOutdated = true;
            }
        });
        rounds.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        rounds.execute(this::tick);
    }

    void stop() {
        rounds.shutdown();
        sweeper.shutdown();
    }

    @SuppressWarnings("FutureReturnValueIgnored") // a tick handles its own failures
    private void tick() {
        long begunNs = System.nanoTime();
        if (ports.metadata().image().controllerId() == ports.nodeId()) {
            report(attempt());
        } else {
            run = null;
            failures = 0;
        }
        long periodMs = failures == 0
                ? rules.intervalMs()
                : Math.min(rules.intervalMs(), FIRST_RETRY_MS << Math.min(failures - 1, QUIET_FAILURES));
        long tookMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunNs);
        rounds.schedule(this::tick, periodMs - tookMs, TimeUnit.MILLISECONDS);
    }

    /** Returns why there is no new point; empty if there is one. */
    private String attempt() {
        try {
            BackupFolder folder = folder();
            BackupRun current = run(folder);
            takeInSweep(current);
            ClusterCut cut = new ClusterCutter(ports.metadata()::image, nodes, random).cut();
            String obstacle = current.round(cut).orElse("");
            wroteMs = System.currentTimeMillis();
            Catalog catalog = current.catalog();
            publish.accept(BackupState.of(folder.name(), catalog, obstacle));
            sweepIfDue(folder, catalog);
            if (obstacle.isEmpty()) {
                current.rewrite(cut);
            }
            return obstacle;
        } catch (IOException failed) {
            if (failed instanceof PointWriter.FolderLostException) {
                run = null;
            }
            return failed(Deadlines.reason(failed));
        } catch (RuntimeException bug) {
            if (!rounds.isShutdown()) {
                LOG.error("the backup failed", bug);
            }
            run = null;
            return failed(bug.toString());
        }
    }

    private String failed(String reason) {
        if (!rounds.isShutdown()) {
            publish.accept(state.get().with(reason));
        }
        return reason;
    }

    private void report(String problem) {
        failures = problem.isEmpty() ? 0 : failures + 1;
        if (problem.isEmpty() && !logged.isEmpty()) {
            LOG.info("the backup makes points again");
            logged = "";
        } else if (failures >= QUIET_FAILURES && logged.isEmpty() && !rounds.isShutdown()) {
            LOG.warn("the backup to {} makes no points: {}", rules.address(), problem);
            logged = problem;
        }
    }

    /** The id is in the metadata, so a cluster that begins on empty disks never writes to the folder of an earlier one. */
    private BackupFolder folder() throws IOException {
        ConfigTarget cluster = ConfigTarget.brokerDefaults();
        if (!ports.metadata().image().configs(cluster).containsKey(BackupFolder.ID_SETTING)) {
            String id = LocalDate.now(ZoneOffset.UTC).format(DateTimeFormatter.BASIC_ISO_DATE)
                    + HexFormat.of().toHexDigits(random.nextInt());
            var change = new ControllerRequest.ConfigChange(
                    ControllerRequest.ConfigOperation.SET, BackupFolder.ID_SETTING, Optional.of(id));
            var alteration = new ControllerRequest.ConfigAlteration(cluster, List.of(change));
            ports.submit(new ControllerRequest.AlterConfigs(List.of(alteration), false, false), deadlines);
        }
        return folders.own(ports.metadata().image());
    }

    private BackupRun run(BackupFolder folder) throws IOException {
        BackupRun current = run;
        long nowMs = System.currentTimeMillis();
        if (current == null
                || isOutdated
                || !folder.name().equals(state.get().folder())
                || nowMs - wroteMs > rules.retentionMs() / 2) {
            run = null;
            isOutdated = false;
            current = new BackupRun(
                    folder,
                    new BackupRun.Surroundings(
                            nodes,
                            own -> TopicConfigs.logConfig(
                                    ports.layers().apply(ports.metadata().image()), MirrorState.ofUsers(own)),
                            System::currentTimeMillis,
                            COMPACTED_SLACK_BYTES),
                    random.nextLong());
            run = current;
            wroteMs = nowMs;
            nextSweepMs = nowMs;
            publish.accept(
                    BackupState.of(folder.name(), current.catalog(), state.get().problem()));
        }
        return current;
    }

    private void sweepIfDue(BackupFolder folder, Catalog catalog) {
        long nowMs = System.currentTimeMillis();
        if (nowMs < nextSweepMs || !sweep.isDone() || !sweep.join().isEmpty()) {
            return;
        }
        nextSweepMs = nowMs + Math.min(PointRetention.HOUR_MS, rules.retentionMs() / 4);
        sweep = CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return new FolderSweep(folder, rules.retentionMs()).sweep(catalog, nowMs);
                    } catch (IOException | RuntimeException failed) {
                        if (!rounds.isShutdown()) {
                            LOG.warn("could not delete old objects of the backup: {}", Deadlines.reason(failed));
                        }
                        return Set.of();
                    }
                },
                sweeper);
    }

    private void takeInSweep(BackupRun current) {
        if (sweep.isDone() && !sweep.join().isEmpty()) {
            int partitions = current.forget(sweep.join());
            LOG.error(
                    "{} objects of the backup have disappeared from {}; copying {} partitions again",
                    sweep.join().size(),
                    rules.address(),
                    partitions);
            sweep = CompletableFuture.completedFuture(Set.of());
        }
    }
}
