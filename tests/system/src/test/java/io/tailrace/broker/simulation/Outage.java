// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.broker.simulation.platform.Scheduler;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.PartitionImage;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

/**
 * One fault of one machine, which lasts until the other machines have shown that they serve all clients without it. The
 * node must then return by itself.
 *
 * <p>All checks run in events, because the caller of {@link Scheduler#runFor} waits while a disk hangs.
 */
final class Outage {

    private static final long WARM_UP_MS = 4_000;
    private static final long MEASUREMENT_MS = 10_000;
    private static final long MAX_STALL_MS = 12_000;
    private static final long CHECK_INTERVAL_MS = 50;

    /** Generous, because a scripted client may ask the sick node for metadata again and again, and waits 10 s each time. */
    private static final long CLIENT_TIMEOUT_MS = 120_000;

    private static final long RETURN_TIMEOUT_MS = 120_000;

    private final SimCluster cluster;
    private final Scheduler scheduler;
    private final Workload workload;
    private final Scenario scenario;
    private final SplittableRandom random;
    private final List<TimedWriter> writers;

    /** The nodes that may leave the in-sync sets. */
    private final Set<Integer> suspects = new HashSet<>();

    private boolean isLasting;
    private boolean isOver;

    Outage(SimCluster cluster, Workload workload) {
        this.cluster = cluster;
        this.scheduler = cluster.scheduler;
        this.workload = workload;
        this.scenario = cluster.plan.scenario();
        this.random = scheduler.newRandom();
        this.writers = Plan.partitions(Plan.BULK).stream()
                .map(partition -> new TimedWriter(cluster, partition))
                .toList();
    }

    /** Completes when the node is back in sync. */
    Future<?> run() {
        writers.forEach(writer -> writer.run(() -> !isOver));
        watchInSyncSets(cluster.image());
        return scheduler
                .sleep(WARM_UP_MS)
                .onSuccess(warm -> writers.forEach(TimedWriter::takeBaseline))
                .compose(
                        warm -> scenario.kind() == Scenario.Kind.HUNG_DISK ? stall(victim()) : Future.succeededFuture())
                .compose(healthy -> last(begin(victim())))
                .onSuccess(returned -> isOver = true);
    }

    /** Blocks a disk so briefly that its node may still lead afterwards. It must not blame its followers then. */
    private Future<Void> stall(Host victim) {
        long durationMs = MAX_STALL_MS / 3 + random.nextLong(2 * MAX_STALL_MS / 3);
        scheduler.log("STALL at node " + victim.id() + " for " + durationMs + " ms");
        suspects.add(victim.id());
        Runnable repair = victim.disk().hang(true);
        return scheduler.sleep(durationMs).compose(over -> end(repair));
    }

    private Future<Void> last(Runnable repair) {
        isLasting = true;
        return scheduler
                .sleep(scenario.durationMs())
                .compose(settled -> requireProgress())
                .compose(served -> end(repair));
    }

    private Future<Void> end(Runnable repair) {
        scheduler.log("REPAIR");
        isLasting = false;
        repair.run();
        return scheduler
                .sleep(WARM_UP_MS)
                .compose(repaired -> until("the node does not return", RETURN_TIMEOUT_MS, cluster::defects))
                .onSuccess(returned -> suspects.clear());
    }

    private Host victim() {
        Host controller = cluster.host(cluster.image().controllerId()).orElseThrow();
        return scenario.seed() % 2 == 0 ? controller : anyOther(controller);
    }

    private List<Host> others(Host host) {
        return cluster.hosts().stream().filter(it -> !it.equals(host)).toList();
    }

    private Host anyOther(Host host) {
        List<Host> others = others(host);
        return others.get(random.nextInt(others.size()));
    }

    /** Returns the action that ends the fault. */
    private Runnable begin(Host victim) {
        scheduler.log("FAULT " + scenario.kind() + " at node " + victim.id() + "; the controller is node "
                + cluster.image().controllerId());
        cluster.count(scenario.kind().name());
        suspects.add(victim.id());
        return switch (scenario.kind()) {
            case LOST_NODE -> {
                victim.losePower();
                yield victim::start;
            }
            case LOST_NODE_AFTER_POWER_CUT -> {
                cluster.hosts().forEach(Host::losePower);
                cluster.hosts().forEach(host -> suspects.add(host.id()));
                others(victim).forEach(host -> scheduler.afterMs(random.nextInt(3_000), host::start));
                yield victim::start;
            }
            case HUNG_DISK -> victim.disk().hang(random.nextBoolean());
            case VERY_SLOW_DISK -> {
                long latencyNanos = TimeUnit.MILLISECONDS.toNanos(200 + random.nextInt(400));
                victim.disk().setSpeed(Plan.DISK_BYTES_PER_SECOND, latencyNanos);
                yield () -> victim.disk()
                        .setSpeed(
                                Plan.DISK_BYTES_PER_SECOND, cluster.plan.pace().diskLatencyNanos());
            }
            case CUT_OFF_BUS -> {
                cluster.cutBuses.add(victim.id());
                yield cluster.cutBuses::clear;
            }
            case CUT_OFF_NODE -> cut(victim, others(victim), true, true);
            case PARTIAL_PARTITION -> cut(victim, List.of(anyOther(victim)), true, true);
            case ONE_WAY_PARTITION -> {
                boolean cutsSending = random.nextBoolean();
                yield cut(
                        victim,
                        random.nextBoolean() ? others(victim) : List.of(anyOther(victim)),
                        cutsSending,
                        !cutsSending);
            }
            default -> throw new IllegalArgumentException(scenario.kind() + " is no outage");
        };
    }

    private Runnable cut(Host victim, List<Host> peers, boolean cutsSending, boolean cutsReceiving) {
        List<Runnable> repairs = new ArrayList<>();
        for (Host peer : peers) {
            if (cutsSending) {
                repairs.add(cut(victim, peer));
            }
            if (cutsReceiving) {
                repairs.add(cut(peer, victim));
            }
        }
        if (peers.size() == 1) {
            suspects.add(peers.getFirst().id()); // nobody can tell which end of a link is at fault
        }
        for (int id : suspects) {
            Plan.partitions(Plan.BULK).stream()
                    .filter(partition -> cluster.imageOf(partition).leader() == id)
                    .forEach(partition -> writeToOldLeader(new Client(cluster), id, partition));
        }
        return () -> repairs.forEach(Runnable::run);
    }

    private Runnable cut(Host from, Host to) {
        scheduler.log("CUT from node " + from.id() + " to node " + to.id());
        return cluster.network.cut(from.id(), to.id());
    }

    /** A producer with {@code acks=1} stays with its leader for as long as that acknowledges. */
    private void writeToOldLeader(Client client, int nodeId, TopicPartition partition) {
        scheduler.afterMs(TimedWriter.PAUSE_MS, () -> {
            PartitionImage before = cluster.imageOf(partition);
            boolean isReplaced = before.leader() != nodeId && before.leader() != PartitionImage.NO_LEADER;
            client.produceAt(nodeId, partition, TimedWriter.newBatch(scheduler), 1)
                    .onSuccess(error -> {
                        cluster.oracle.require(
                                error != Errors.NONE
                                        || !isReplaced
                                        || cluster.imageOf(partition).leaderEpoch() != before.leaderEpoch(),
                                () -> "DEPOSED_LEADER: node " + nodeId + " acknowledges a record of " + partition
                                        + " that was sent after " + before);
                        if (isLasting) {
                            writeToOldLeader(client, nodeId, partition);
                        }
                    });
        });
    }

    private Future<?> requireProgress() {
        scheduler.log("SETTLED");
        long settledMs = scheduler.nowMs();
        writers.forEach(TimedWriter::beginMeasurement);
        return scheduler.sleep(MEASUREMENT_MS).compose(measured -> {
            writers.forEach(TimedWriter::checkMeasurement);
            return until("clients fail during the outage", CLIENT_TIMEOUT_MS, () -> workload.failingSince(settledMs));
        });
    }

    private void watchInSyncSets(ClusterImage before) {
        ClusterImage now = cluster.image();
        if (now.version() != before.version()) {
            for (TopicPartition partition : cluster.partitions()) {
                before.partition(partition.topic(), partition.partition())
                        .ifPresent(earlier -> requireHealthyInSync(partition, earlier));
            }
        }
        if (!isOver) {
            scheduler.afterMs(CHECK_INTERVAL_MS, () -> watchInSyncSets(now));
        }
    }

    private void requireHealthyInSync(TopicPartition partition, PartitionImage before) {
        PartitionImage now = cluster.imageOf(partition);
        for (int id : before.isr()) {
            cluster.oracle.require(
                    suspects.contains(id)
                            || now.isr().contains(id)
                            || !now.replicas().contains(id),
                    () -> "HEALTHY_REPLICA_EXPELLED: node " + id + " has left " + partition + ": " + before
                            + " has become " + now);
        }
    }

    private Future<Void> until(String failure, long timeoutMs, Supplier<List<String>> defects) {
        Promise<Void> done = Promise.promise();
        until(failure, scheduler.nowMs() + timeoutMs, defects, done);
        return done.future();
    }

    private void until(String failure, long deadlineMs, Supplier<List<String>> defects, Promise<Void> done) {
        if (defects.get().isEmpty()) {
            done.complete();
        } else if (scheduler.nowMs() > deadlineMs) {
            scheduler.violation("NO_PROGRESS: " + failure + ": " + defects.get());
        } else {
            scheduler.afterMs(5 * CHECK_INTERVAL_MS, () -> until(failure, deadlineMs, defects, done));
        }
    }
}
