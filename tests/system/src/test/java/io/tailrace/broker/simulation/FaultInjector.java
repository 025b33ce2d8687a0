// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.broker.simulation.platform.Scheduler;
import io.tailrace.cluster.metadata.TopicImage;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.TopicPartition;

/** Injects the faults of a plan at random times. They overlap, and each ends after a random time. */
final class FaultInjector {

    private static final int MAX_DURATION_MS = 12_000;

    /** Longer than other faults, so that segments pile up and the status has to report it. */
    private static final int MAX_STORE_FAULT_MS = 30_000;

    private static final long PAUSE_MS = 1_000;

    private final SimCluster cluster;
    private final Scheduler scheduler;
    private final Workload workload;
    private final Operator operator;
    private final SplittableRandom random;
    private final List<Future<?>> ongoing = new ArrayList<>();
    private Future<?> scaling = Future.succeededFuture();
    private boolean isStopped;

    FaultInjector(SimCluster cluster, Workload workload, Operator operator) {
        this.cluster = cluster;
        this.scheduler = cluster.scheduler;
        this.workload = workload;
        this.operator = operator;
        this.random = scheduler.newRandom();
    }

    void start() {
        scheduler.afterMs(random.nextInt(2 * cluster.plan.pace().meanFaultGapMs()), () -> {
            if (!isStopped && !cluster.plan.faults().isEmpty()) {
                SimFault fault = pick(cluster.plan.faults());
                Host host =
                        fault.damagesFiles() ? cluster.diskDamage.victim(pick(cluster.hosts())) : pick(cluster.hosts());
                if (isPossible(fault, host)) {
                    ongoing.add(begin(
                            fault,
                            host,
                            1L + random.nextInt(random.nextBoolean() ? MAX_DURATION_MS : MAX_DURATION_MS / 10)));
                }
                start();
            }
        });
    }

    /**
     * Injects each fault of the plan once, after the one before has ended. It hits the leader of the view or of the schedules.
     * Completes when the last one has ended.
     */
    Future<?> injectEachOnce() {
        Future<?> done = Future.succeededFuture();
        for (SimFault fault : cluster.plan.faults()) {
            done = done.compose(ended -> scheduler.sleep(PAUSE_MS))
                    .compose(paused -> until(() -> cluster.defects().isEmpty()))
                    .compose(whole -> aim(fault).mapEmpty());
        }
        return done;
    }

    private Future<?> aim(SimFault fault) {
        TopicPartition derived = new TopicPartition(random.nextBoolean() ? Plan.VIEW : Plan.TIMERS, 0);
        Host leader = cluster.host(cluster.imageOf(derived).leader()).orElseThrow();
        Host host = fault.damagesFiles() ? cluster.diskDamage.victim(leader) : leader;
        return switch (fault) {
            case SCALING -> {
                note(fault, host, 0);
                yield operator.addNode().compose(added -> operator.removeNode(host));
            }
            case REASSIGNMENT -> {
                note(fault, host, 0);
                for (String topic : List.of(Plan.VIEW, Plan.TIMERS, Plan.ROWS, Plan.DUE, Plan.ITEMS, Plan.EVENTS)) {
                    moveFromLeader(new TopicPartition(topic, 0));
                }
                yield Future.succeededFuture();
            }
            default -> begin(fault, host, 1L + random.nextInt(MAX_DURATION_MS / 2));
        };
    }

    private void moveFromLeader(TopicPartition partition) {
        int leader = cluster.imageOf(partition).leader();
        operator.reassign(
                partition,
                cluster.hosts().stream()
                        .map(Host::id)
                        .filter(id -> id != leader)
                        .limit(3)
                        .toList());
    }

    private Future<Void> until(BooleanSupplier condition) {
        return condition.getAsBoolean()
                ? Future.succeededFuture()
                : scheduler.sleep(PAUSE_MS / 4).compose(later -> until(condition));
    }

    private Future<?> begin(SimFault fault, Host host, long durationMs) {
        note(fault, host, durationMs);
        return inject(fault, host, durationMs);
    }

    private void note(SimFault fault, Host host, long durationMs) {
        scheduler.log("FAULT " + fault + " at node " + host.id() + " for " + durationMs + " ms");
        cluster.count(fault.name());
        cluster.count("operation " + fault.operation());
    }

    /** Injects no further fault. Completes when all faults have ended. */
    Future<?> stop() {
        isStopped = true;
        return Future.all(ongoing);
    }

    private boolean isPossible(SimFault fault, Host host) {
        return switch (fault) {
            case KILL, POWER_CUT -> host.isUp() && (cluster.plan.syncs() != Plan.Syncs.NEVER || isCalm());
            case RESTART, PAUSE, REMOVED_FILE, REMOVED_SEGMENTS, LOST_DISK -> host.isServing();
            case SCALING ->
                scaling.isComplete()
                        && (cluster.hasUnusedId() || cluster.hosts().size() > Plan.MIN_NODES);
            case REASSIGNMENT -> scaling.isComplete();
            // Blocked tasks continue in the reverse order, so one hang would prolong another.
            case HANGING_DISK ->
                cluster.hosts().stream().noneMatch(it -> it.disk().isHanging());
            case CLOCK_STEP -> !host.hasSteppedClock();

            default -> true;
        };
    }

    private boolean isCalm() {
        return cluster.defects().isEmpty() && ongoing.stream().allMatch(Future::isComplete);
    }

    private Future<?> inject(SimFault fault, Host host, long durationMs) {
        return switch (fault) {
            case KILL -> {
                host.kill();
                yield after(durationMs, host::start);
            }
            case POWER_CUT -> cutPower(List.of(host), durationMs);
            case POWER_CUT_OF_ALL -> cutPower(cluster.hosts(), durationMs);
            case RESTART -> host.stop().compose(stopped -> after(durationMs, host::start));
            case RESTART_OF_ALL -> {
                boolean kills = random.nextBoolean();
                yield Future.all(cluster.hosts().stream()
                        .map(it -> end(it, kills).compose(down -> after(random.nextLong(durationMs), it::start)))
                        .toList());
            }
            case RACK_LOSS -> {
                List<Host> rack = cluster.hosts().stream()
                        .filter(it -> cluster.plan.rackOf(it.id()) == cluster.plan.rackOf(host.id()))
                        .toList();
                rack.forEach(Host::kill);
                yield after(durationMs, () -> rack.forEach(Host::start));
            }
            case RESTORE -> new Restores(cluster, workload, operator).run();
            case REELECTION -> after(0, cluster.quorum::reelectBeforeNextEntry);
            case PAUSE -> after(durationMs, host.node().pause());
            case PARTITION -> partition(host, durationMs);
            case SLOW_LINK -> {
                cluster.network.setBandwidth(host.id(), 20_000 + random.nextInt(300_000));
                yield after(durationMs, () -> cluster.network.setBandwidth(host.id(), Plan.NETWORK_BYTES_PER_SECOND));
            }
            case SLOW_DISK -> {
                host.disk().slowDown(200_000, TimeUnit.MILLISECONDS.toNanos(20 + random.nextInt(1_000)), durationMs);
                yield scheduler.sleep(durationMs);
            }
            case HANGING_DISK -> after(durationMs, host.disk().hang(random.nextBoolean()));
            case FULL_DISK -> {
                host.expectFailure();
                host.disk().content().capacityBytes(host.disk().content().usedBytes() + random.nextInt(20_000));
                yield after(durationMs, () -> host.disk().content().capacityBytes(Long.MAX_VALUE));
            }
            case CORRUPTION -> after(0, cluster.diskDamage::corruptClosedSegment);
            case CHANGED_BIT -> changeBits(host);
            case REMOVED_FILE -> whileDown(host, cluster.diskDamage::removeAnyFile, durationMs);
            case REMOVED_SEGMENTS -> whileDown(host, cluster.diskDamage::removeOldestSegments, durationMs);
            case LOST_DISK -> whileDown(host, cluster.diskDamage::emptyDiskIfSpare, durationMs);
            case FLAKY_STORE, SLOW_STORE, STORE_OUTAGE, EMPTIED_STORE ->
                cluster.storeFaults.disturb(
                        fault,
                        cluster.plan.scenario().kind() == Scenario.Kind.OPERATIONS
                                ? durationMs
                                : 1 + random.nextInt(MAX_STORE_FAULT_MS));
            case DAMAGED_OBJECT -> after(0, cluster.storeFaults::damageObject);
            case FLOOD -> {
                workload.flood(durationMs / 4);
                yield scheduler.sleep(durationMs / 4);
            }
            case REASSIGNMENT -> reassign(durationMs);
            case DELETED_RECORDS -> after(0, () -> operator.deleteRecords(pick(Plan.partitions(Plan.BULK))));
            case RECONFIGURATION -> reconfigure(durationMs);
            case CLOCK_STEP -> stepClocks(random.nextInt(3) == 0 ? cluster.hosts() : List.of(host), durationMs);
            case SCALING -> {
                boolean adds =
                        cluster.hasUnusedId() && (cluster.hosts().size() == Plan.MIN_NODES || random.nextBoolean());
                scaling = adds ? operator.addNode() : operator.removeNode(host);
                yield scaling;
            }
        };
    }

    /** Most damage does harm only on a leader, so half of the time the damaged replicas get to lead before the scrub comes. */
    private Future<?> changeBits(Host host) {
        List<TopicPartition> damaged = cluster.diskDamage.changeAnyBits();
        if (random.nextBoolean() || !scaling.isComplete()) {
            return Future.succeededFuture();
        }
        damaged.forEach(partition -> cluster.image()
                .partition(partition.topic(), partition.partition())
                .filter(it ->
                        it.addingReplicas().isEmpty() && it.removingReplicas().isEmpty())
                .ifPresent(it -> operator.reassign(
                        partition,
                        it.replicas().stream()
                                .sorted(Comparator.comparing(id -> id != host.id()))
                                .toList())));
        return after(500, operator::electPreferredLeaders);
    }

    private Future<?> stepClocks(List<Host> hosts, long durationMs) {
        long stepMs = random.nextBoolean() ? Plan.CLOCK_STEP_MS : -Plan.CLOCK_STEP_MS;
        hosts.forEach(host -> host.setClockStep(stepMs));
        return after(durationMs, () -> hosts.forEach(host -> host.setClockStep(0)));
    }

    private Future<?> cutPower(List<Host> hosts, long durationMs) {
        int syncs = random.nextInt(3);
        hosts.forEach(host -> host.disk().stallAfter(syncs));
        return after(random.nextInt(500), () -> hosts.forEach(Host::losePower))
                .compose(off -> Future.all(hosts.stream()
                        .map(host -> after(random.nextLong(durationMs), host::start))
                        .toList()));
    }

    private Future<?> partition(Host host, long durationMs) {
        List<Host> others =
                cluster.hosts().stream().filter(other -> !other.equals(host)).toList();
        int directions = random.nextInt(4);
        List<Runnable> repairs = new ArrayList<>();
        for (Host other : random.nextBoolean() ? others : List.of(pick(others))) {
            if (directions != 0) {
                repairs.add(cluster.network.cut(host.id(), other.id()));
            }
            if (directions != 1) {
                repairs.add(cluster.network.cut(other.id(), host.id()));
            }
        }
        return after(durationMs, () -> repairs.forEach(Runnable::run));
    }

    private Future<Void> end(Host host, boolean kills) {
        if (kills) {
            host.kill();
        }
        return host.stop();
    }

    /** Changes the files of a stopped node, starts it, and gives it its leaderships back. */
    private Future<?> whileDown(Host host, Runnable change, long durationMs) {
        return end(host, random.nextInt(3) == 0)
                .compose(down -> {
                    if (!host.isUp()) {
                        change.run();
                    }
                    return after(durationMs / 4, host::start);
                })
                .compose(started -> after(2_000, operator::electPreferredLeaders));
    }

    private Future<?> reassign(long durationMs) {
        TopicImage topic = pick(List.copyOf(new TreeMap<>(cluster.image().topics()).values()));
        TopicPartition partition = new TopicPartition(
                topic.name(), random.nextInt(topic.partitions().size()));
        List<Integer> nodes =
                new ArrayList<>(cluster.hosts().stream().map(Host::id).toList());
        Collections.shuffle(nodes, random);
        // Without a configured min.insync.replicas, a partition with two replicas commits on one disk.
        boolean mayHaveTwo = cluster.plan.minInSync() == 1 || topic.configs().containsKey("min.insync.replicas");
        operator.reassign(partition, nodes.subList(0, random.nextInt(3) == 0 && mayHaveTwo ? 2 : 3));
        return random.nextInt(3) == 0
                ? after(durationMs / 20, () -> operator.reassign(partition, null))
                : after(durationMs, operator::electPreferredLeaders);
    }

    private Future<?> reconfigure(long durationMs) {
        String key = "min.insync.replicas";
        return operator.configureTopic(Plan.EVENTS, key, "3")
                .compose(changed -> scheduler.sleep(durationMs))
                .compose(over -> operator.configureTopic(
                        Plan.EVENTS,
                        key,
                        cluster.plan.topicSettings(Plan.EVENTS).get(key)));
    }

    private Future<?> after(long delayMs, Runnable action) {
        Promise<Void> done = Promise.promise();
        scheduler.afterMs(delayMs, () -> {
            action.run();
            done.complete();
        });
        return done.future();
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
