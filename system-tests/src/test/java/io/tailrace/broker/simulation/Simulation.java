// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.broker.chaos.Checker;
import io.tailrace.broker.simulation.platform.Scheduler;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.log.disk.SimDisk;
import io.tailrace.log.journal.JournalFiles;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/**
 * One run of a cluster. It starts three nodes, runs the clients under faults or overload, and then checks that the
 * cluster recovers and that the history is correct. {@link Simulator} loads this class and calls it.
 */
public final class Simulation {

    /** The time limit of each step of the recovery. */
    private static final long RECOVERY_TIMEOUT_MS = 180_000;

    private static final long CHECK_INTERVAL_MS = 250;

    /** Under overload, each client must complete a request in this time. */
    private static final long MAX_STALL_MS = 15_000;

    private static final long MAX_RESUME_MS = 30_000;

    private final Scheduler scheduler;
    private final SimCluster cluster;
    private final Workload workload;
    private final Operator operator;

    private Simulation(Scheduler scheduler, Scenario scenario, Path directory) {
        this.scheduler = scheduler;
        this.cluster = new SimCluster(scheduler, Plan.of(scenario, scheduler.newRandom()), directory);
        this.workload = new Workload(cluster);
        this.operator = new Operator(cluster);
        Probes.attachTo(cluster);
        PlantedMistakes.plant(cluster);
    }

    /** @param directory an empty real directory */
    public static Report run(Scenario scenario, Path directory) {
        try (Scheduler scheduler = new Scheduler(scenario.seed())) {
            SteadyClock.nowMs(); // its first use fixes its origin, which must be the same for every run
            Simulation simulation = new Simulation(scheduler, scenario, directory);
            scheduler.log(simulation.cluster.plan.toString());
            simulation.run();
            Map<String, Long> counts = simulation.cluster.counts();
            counts.put("events", scheduler.eventCount());
            counts.put("simulated ms", scheduler.nowMs());
            long trace = 31 * scheduler.trace()
                    + simulation.workload.history().toString().hashCode();
            return new Report(scenario, scheduler.violations(), trace, counts, scheduler.logLines());
        }
    }

    private void run() {
        IntStream.range(0, Plan.FOUNDERS).forEach(node -> cluster.addHost());
        await("the cluster does not start", cluster::defects);
        await(
                "topics are not created",
                () -> Future.all(operator.createTopic(Plan.EVENTS), operator.createTopic(Plan.BULK)),
                List::of);
        workload.start();
        await("the clients do not start", () -> workload.failingSince(0));
        scheduler.everyMs(CHECK_INTERVAL_MS, cluster.oracle::checkAllEligibleReplicas);
        Scenario scenario = cluster.plan.scenario();
        switch (scenario.kind()) {
            case FAULTS -> injectFaults(scenario.durationMs());
            case OVERLOAD -> overload(scenario.durationMs());
            case DAMAGED_TAIL, LOST_LOGS, SLOW_PEERS -> damageTheLastToReturn(scenario);
            case TIERED -> injectStoreFaults(scenario.durationMs());
            case CLOCK_STEPS -> stepClocks(scenario.durationMs());
            case HANGING_STORE -> hangStore(scenario.durationMs());
        }
        checkProgress();
        if (scenario.isTiered()) {
            await("uploads do not catch up, or orphans stay", new RemoteRules(cluster)::defects);
            scheduler.runFor(4_000); // the replicas delete their segments
            await("records are missing from the store", workload::readAll, cluster::defects);
        }
        if (scheduler.violations().isEmpty()) {
            checkHistory();
        }
    }

    private void injectFaults(long durationMs) {
        FaultInjector injector = new FaultInjector(cluster, workload, operator);
        injector.start();
        scheduler.runFor(durationMs);
        await("a stop, or a node's joining or leaving, does not end", injector::stop, cluster::defects);
    }

    /** The controller elects the replica that returns last, because it has dropped the others for their crash. */
    private void damageTheLastToReturn(Scenario scenario) {
        scheduler.runFor(scenario.durationMs());
        Host last = cluster.hosts().getLast();
        cluster.hosts().forEach(Host::losePower);
        cluster.oracle.onDamage(last);
        SimDisk disk = last.disk().content();
        new JournalFiles(disk, Host.LOG_DIRECTORY).list().forEach(disk::delete); // they would restore small batches
        for (TopicPartition partition : Plan.partitions(Plan.EVENTS)) {
            Path directory = Host.LOG_DIRECTORY.resolve(partition.toString());
            if (scenario.kind() != Scenario.Kind.DAMAGED_TAIL) {
                disk.list(directory).forEach(file -> disk.delete(directory.resolve(file)));
                disk.delete(directory);
            } else {
                ReplicaFiles.segments(last, partition).stream()
                        .filter(segment -> disk.size(segment) > 0)
                        .limit(1)
                        .forEach(segment -> disk.flipBit(segment, 8 * disk.size(segment) - 1));
            }
        }
        for (Host peer : cluster.hosts().subList(0, Plan.FOUNDERS - 1)) {
            if (scenario.kind() == Scenario.Kind.SLOW_PEERS) {
                peer.stayFencedFor(7_000);
            }
            peer.start();
        }
        scheduler.runFor(4_000);
        last.start();
    }

    private void injectStoreFaults(long durationMs) {
        cluster.store.setFaultPercent(scheduler.newRandom().nextInt(15));
        for (long delayMs = 0; delayMs < durationMs; delayMs += durationMs / 4) {
            scheduler.afterMs(delayMs, workload::readFromStart);
        }
        injectFaults(durationMs);
        cluster.store.setFaultPercent(0);
    }

    /** A store that hangs fails no produce request, costs no in-sync replica, and stops no client. */
    private void hangStore(long durationMs) {
        await("nothing is uploaded", new RemoteRules(cluster)::unused);
        cluster.store.setHangs(true);
        workload.readFromStart();
        long failedBefore = cluster.countOf(Client.FAILED_PRODUCE);
        watchForCollapse(durationMs);
        if (cluster.countOf(Client.FAILED_PRODUCE) > failedBefore) {
            scheduler.violation("produce requests have failed while the store hung");
        }
        cluster.store.setHangs(false);
        int objects = cluster.store.names().size();
        scheduler.runFor(MAX_RESUME_MS);
        if (cluster.store.names().size() == objects) {
            scheduler.violation("uploads have not resumed");
        }
    }

    /** Steps of the wall clock alone change no in-sync set, expel no member, and fail no transaction or record. */
    private void stepClocks(long durationMs) {
        await("replicas do not catch up", cluster::defects);
        List<String> harms = List.of(GroupMember.EXPELLED, TransactionalProducer.FAILED, Client.DISTURBED_PRODUCE);
        List<Long> harmsBefore = harms.stream().map(cluster::countOf).toList();
        Map<String, TopicImage> topicsBefore = new TreeMap<>(cluster.image().topics());
        FaultInjector injector = new FaultInjector(cluster, workload, operator);
        injector.start();
        watchForCollapse(durationMs);
        await("a clock is not corrected", injector::stop, List::of);
        watchForCollapse(MAX_STALL_MS);
        for (int i = 0; i < harms.size(); i++) {
            if (cluster.countOf(harms.get(i)) > harmsBefore.get(i)) {
                scheduler.violation("CLOCK_STEP: there are " + harms.get(i));
            }
        }
        topicsBefore.forEach((name, before) -> {
            // The partition epochs also show a replica that has left and returned.
            TopicImage after = cluster.image().topics().get(name);
            if (!List.copyOf(after.partitions()).equals(List.copyOf(before.partitions()))) {
                scheduler.violation("CLOCK_STEP: " + before + " has become " + after);
            }
        });
    }

    /** Overload slows clients down. It never costs an in-sync replica, and never stops a client. */
    private void overload(long durationMs) {
        SplittableRandom random = scheduler.newRandom();
        Host slowest = cluster.hosts().get(random.nextInt(Plan.FOUNDERS));
        long bytesPerSecond = Plan.DISK_BYTES_PER_SECOND / 4;
        if (random.nextBoolean()) {
            slowest.disk().setSpeed(bytesPerSecond, cluster.plan.diskLatencyNanos());
        } else {
            cluster.network.setBandwidth(slowest.id(), bytesPerSecond);
        }
        workload.flood(durationMs);
        watchForCollapse(durationMs);
    }

    private void watchForCollapse(long durationMs) {
        for (long elapsedMs = 0;
                elapsedMs < durationMs && scheduler.violations().isEmpty();
                elapsedMs += CHECK_INTERVAL_MS) {
            scheduler.runFor(CHECK_INTERVAL_MS);
            Stream.concat(cluster.defects().stream(), workload.stalledSince(scheduler.nowMs() - MAX_STALL_MS).stream())
                    .forEach(defect -> scheduler.violation("COLLAPSE: " + defect));
        }
    }

    /** Once the faults have ended, all replicas catch up and every client succeeds again. */
    private void checkProgress() {
        scheduler.log("RECOVERY");
        await("replicas do not catch up", cluster::defects);
        long recoveredMs = scheduler.nowMs();
        await("clients do not succeed again", () -> workload.failingSince(recoveredMs));
        await("clients do not finish", workload::stop, cluster::defects);
        await("a transaction stays open, or records are missing", workload::readAll, cluster::defects);
        await("replicas do not catch up", cluster::defects);
    }

    private void checkHistory() {
        Checker.check(workload.history()).stream()
                .filter(anomaly -> anomaly.kind().forbidden())
                .limit(10)
                .forEach(anomaly -> scheduler.violation(anomaly.toString()));
        await("the logs do not stop growing", this::commitsInTwoSeconds);
        await("replicas do not catch up", cluster::defects);
        ClusterImage image = cluster.image();
        await(
                "nodes do not stop",
                () -> Future.all(cluster.hosts().stream().map(Host::stop).toList()),
                List::of);
        if (scheduler.violations().isEmpty()) {
            new ReplicaFiles(cluster).compare(image);
        }
    }

    /** A flood leaves requests in the sockets, and followers copy records that needed only the leader's acknowledgement. */
    private List<String> commitsInTwoSeconds() {
        long before = cluster.countOf("commits");
        scheduler.runFor(2_000);
        long commits = cluster.countOf("commits") - before;
        return commits == 0 ? List.of() : List.of(commits + " commits");
    }

    private void await(String failure, Supplier<Future<?>> action, Supplier<List<String>> details) {
        if (scheduler.violations().isEmpty()) {
            Future<?> done = action.get().onFailure(cause -> scheduler.violation(failure, cause));
            await(
                    failure,
                    () -> done.isComplete() ? List.of() : List.of(details.get().toString()));
        }
    }

    /** Runs until there are no more defects. */
    private void await(String failure, Supplier<List<String>> defects) {
        long deadlineMs = scheduler.nowMs() + RECOVERY_TIMEOUT_MS;
        while (scheduler.violations().isEmpty() && !defects.get().isEmpty()) {
            if (scheduler.nowMs() > deadlineMs) {
                scheduler.violation("NO_PROGRESS: " + failure + ": " + defects.get());
            }
            scheduler.runFor(CHECK_INTERVAL_MS);
        }
    }
}
