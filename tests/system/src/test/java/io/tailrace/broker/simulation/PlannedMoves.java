// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.cluster.metadata.PartitionImage;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/** Moves leaders while no process or disk fails. Even a {@link PlainProducer} must then come to no harm. */
final class PlannedMoves {

    private static final long PAUSE_MS = 500;

    private final SimCluster cluster;
    private final Operator operator;
    private final Client client;
    private final List<TopicPartition> partitions = Plan.partitions(Plan.PLAIN);
    private final List<PlainProducer> producers;

    PlannedMoves(SimCluster cluster, Workload workload, Operator operator) {
        this.cluster = cluster;
        this.operator = operator;
        this.client = new Client(cluster);
        this.producers = partitions.stream()
                .flatMap(it -> Stream.of(1, -1).map(acks -> new PlainProducer(cluster, workload, it, acks)))
                .toList();
    }

    /** Completes when the moves have ended, and the records are checked. */
    Future<?> run() {
        Future<?> moved = settle().compose(
                        warm -> switch (cluster.plan.scenario().kind()) {
                            case ROLLING_RESTART -> restartEachNode();
                            case REASSIGNMENTS -> reassign();
                            default -> breakLink();
                        });
        return Future.all(producers.stream()
                        .map(it -> it.run(() -> !moved.isComplete()))
                        .toList())
                .compose(written -> moved)
                .compose(written -> settle())
                .compose(committed ->
                        Future.all(producers.stream().map(PlainProducer::verify).toList()));
    }

    private Future<Void> restartEachNode() {
        Future<Void> done = Future.succeededFuture();
        for (Host host : cluster.hosts()) {
            done = done.compose(ready -> host.stop())
                    .compose(stopped -> after(host::start))
                    .compose(inSync -> after(operator::electPreferredLeaders));
        }
        return done;
    }

    /** Adds a node, moves leaders and followers to it, and removes a node. */
    private Future<Void> reassign() {
        return operator.addNode()
                .compose(added -> settle())
                .compose(ready -> after(() -> partitions.forEach(it -> replaceReplica(it, true))))
                .compose(ready -> after(() -> partitions.forEach(it -> replaceReplica(it, false))))
                .compose(ready -> operator.removeNode(cluster.hosts().getLast()))
                .mapEmpty();
    }

    private void replaceReplica(TopicPartition partition, boolean isLeader) {
        PartitionImage now = cluster.imageOf(partition);
        List<Integer> target =
                new ArrayList<>(cluster.hosts().stream().map(Host::id).toList());
        Integer removed = client.pick(now.replicas().stream()
                .filter(it -> (it == now.leader()) == isLeader)
                .toList());
        target.remove(removed);
        operator.reassign(partition, target);
    }

    /** Cuts the link between the nodes that are not the controller, until the one with the higher id leads nothing. */
    private Future<Void> breakLink() {
        int controller = cluster.image().controllerId();
        List<Integer> ends = cluster.hosts().stream()
                .map(Host::id)
                .filter(it -> it != controller)
                .toList();
        int peer = ends.getFirst();
        int demoted = ends.getLast();
        List<Runnable> repairs = new ArrayList<>();
        // The next replica in order is the one that cannot fetch.
        return after(() -> partitions.forEach(it -> operator.reassign(it, List.of(demoted, peer, controller))))
                .compose(ordered -> after(operator::electPreferredLeaders))
                .compose(elected -> {
                    repairs.add(cluster.network.cut(peer, demoted));
                    repairs.add(cluster.network.cut(demoted, peer));
                    return until(() -> partitions.stream()
                            .allMatch(it -> cluster.imageOf(it).leader() != demoted));
                })
                .compose(moved -> cluster.scheduler.sleep(PAUSE_MS))
                .onSuccess(served -> repairs.forEach(Runnable::run));
    }

    private Future<Void> after(Runnable action) {
        action.run();
        return settle();
    }

    private Future<Void> settle() {
        return cluster.scheduler
                .sleep(PAUSE_MS)
                .compose(paused -> until(() -> cluster.defects().isEmpty()));
    }

    private Future<Void> until(BooleanSupplier condition) {
        return client.repeat(() -> !condition.getAsBoolean(), Future::succeededFuture);
    }
}
