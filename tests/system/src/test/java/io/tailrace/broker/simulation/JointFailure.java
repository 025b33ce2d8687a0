// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.PartitionImage;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

/** Several of five machines lose power at once. One voter and the two observers have all replicas. */
final class JointFailure {

    private static final long POLL_INTERVAL_MS = 500;

    private final SimCluster cluster;
    private final Workload workload;
    private final Operator operator;
    private final Client client;

    JointFailure(SimCluster cluster, Workload workload, Operator operator) {
        this.cluster = cluster;
        this.workload = workload;
        this.operator = operator;
        this.client = new Client(cluster);
    }

    /** Completes when all clients have succeeded during the failure, and the machines are starting again. */
    Future<?> run() {
        List<Integer> voters = cluster.quorum.voterIds();
        int voter = client.pick(voters.stream()
                .filter(it -> it != cluster.image().controllerId())
                .toList());
        List<Host> replicas = cluster.hosts().stream()
                .filter(it -> it.id() == voter || !voters.contains(it.id()))
                .toList();
        return moveAllTo(replicas.stream().map(Host::id).toList())
                .compose(moved -> cluster.plan.scenario().kind() == Scenario.Kind.LOST_MAJORITY
                        ? beginHandover().compose(begun -> loseAllBut(replicas))
                        : lose(replicas))
                .onSuccess(served -> cluster.hosts().forEach(Host::start));
    }

    private Future<Void> moveAllTo(List<Integer> nodes) {
        Predicate<TopicPartition> isElsewhere =
                it -> !nodes.containsAll(cluster.imageOf(it).replicas());
        return client.repeat(
                        () -> cluster.partitions().stream().anyMatch(isElsewhere)
                                || !cluster.defects().isEmpty(),
                        () -> {
                            for (TopicPartition partition : cluster.partitions().stream()
                                    .filter(isElsewhere)
                                    .toList()) {
                                List<Integer> rotated = new ArrayList<>(nodes);
                                Collections.rotate(rotated, partition.partition());
                                operator.reassign(partition, rotated);
                            }
                            return cluster.scheduler.sleep(POLL_INTERVAL_MS);
                        })
                .compose(moved -> cluster.scheduler.sleep(POLL_INTERVAL_MS));
    }

    /** Completes as soon as a leader knows of its handover, so that the controller cannot end it. */
    private Future<Void> beginHandover() {
        TopicPartition partition = Plan.partitions(Plan.EVENTS).getFirst();
        PartitionImage before = cluster.imageOf(partition);
        Promise<Void> begun = Promise.promise();
        cluster.host(before.leader()).orElseThrow().node().core().metadata().onChange(image -> {
            if (image.partition(partition.topic(), partition.partition())
                    .orElseThrow()
                    .handingOver()) {
                cluster.scheduler.afterNanos(0, begun::tryComplete);
            }
        });
        operator.reassign(
                partition,
                before.replicas().stream()
                        .sorted(Comparator.comparing(node -> node == before.leader()))
                        .toList());
        cluster.scheduler.afterMs(POLL_INTERVAL_MS, operator::electPreferredLeaders);
        return begun.future();
    }

    private Future<Void> loseAllBut(List<Host> replicas) {
        cluster.scheduler.log("FAULT: the majority is lost");
        cluster.hosts().stream().filter(it -> !replicas.contains(it)).forEach(Host::losePower);
        List<MetadataView> views =
                replicas.stream().map(it -> it.node().core().metadata()).toList();
        return until(() -> views.stream()
                        .allMatch(it ->
                                it.standing().hasLostLease() && !it.standing().isCutOff()))
                .compose(lost -> stallDisks(replicas))
                .compose(stalled ->
                        cluster.scheduler.sleep(cluster.plan.scenario().durationMs()))
                .compose(lasted -> untilAllSucceed())
                .onSuccess(served -> cluster.oracle.require(
                        cluster.imageOf(Plan.partitions(Plan.EVENTS).getFirst()).handingOver(),
                        () -> "the handover has ended without a controller"));
    }

    /** A stored append must wait for the disks, because its retry would be stored again. */
    private Future<Void> stallDisks(List<Host> replicas) {
        TopicPartition partition = Plan.partitions(Plan.BULK).getFirst();
        int leader = cluster.imageOf(partition).leader();
        replicas.stream()
                .filter(it -> it.id() != leader)
                .forEach(it -> cluster.scheduler.afterMs(6_500, it.disk().hang(true)));
        return cluster.scheduler
                .sleep(3_500)
                .compose(stalled -> client.produceAt(leader, partition, TimedWriter.newBatch(cluster.scheduler), -1))
                .onSuccess(error -> cluster.oracle.require(error == Errors.NONE, () -> "ABANDONED_APPEND: " + error))
                .mapEmpty();
    }

    private Future<Void> lose(List<Host> replicas) {
        cluster.scheduler.log("FAULT: all replicas are lost");
        replicas.forEach(Host::losePower);
        TopicPartition partition = Plan.partitions(Plan.EVENTS).getFirst();
        return until(() -> cluster.imageOf(partition).leader() == PartitionImage.NO_LEADER)
                .compose(fenced -> {
                    List<Integer> last = cluster.imageOf(partition).isr();
                    replicas.stream().filter(it -> !last.contains(it.id())).forEach(Host::start);
                    return untilAllSucceed();
                });
    }

    private Future<Void> untilAllSucceed() {
        long sinceMs = cluster.scheduler.nowMs();
        return until(() -> workload.failingSince(sinceMs).isEmpty());
    }

    private Future<Void> until(BooleanSupplier condition) {
        return client.repeat(() -> !condition.getAsBoolean(), Future::succeededFuture);
    }
}
