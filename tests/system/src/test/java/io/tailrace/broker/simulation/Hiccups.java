// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.broker.simulation.platform.Scheduler;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/** Delays that end by themselves. They move no leader, and even a {@link PlainProducer} comes to no harm. */
final class Hiccups {

    private static final long SETTLE_MS = 8_000;
    private static final long CHECK_INTERVAL_MS = 20;

    /** Longer than a hanging disk is tolerated and than a session, and shorter than the timeout of a request. */
    private static final long STALL_MS = 6_500;

    private static final long METADATA_DELAY_MS = 3_000;

    /** The cluster has forgotten a start or a late ping after this time. */
    private static final long QUIET_MS = 70_000;

    private static final List<Long> PAUSES_MS = List.of(1_700L, 4_500L);

    private final SimCluster cluster;
    private final Scheduler scheduler;
    private final Workload workload;
    private final Operator operator;
    private final long seed;

    Hiccups(SimCluster cluster, Workload workload, Operator operator) {
        this.cluster = cluster;
        this.scheduler = cluster.scheduler;
        this.workload = workload;
        this.operator = operator;
        this.seed = cluster.plan.scenario().seed();
    }

    Future<?> run() {
        return scheduler.sleep(SETTLE_MS).compose(warm -> inject());
    }

    private Future<?> inject() {
        return switch (cluster.plan.scenario().kind()) {
            case SHARED_STALL -> requireLeases(requireNoHarm(stallAllDisks()));
            case SLOW_CONTROLLER -> requireLeases(requireNoHarm(delayMetadata()));
            default -> pauseTwice();
        };
    }

    /** One disk returns a second after the others. With an even seed, the metadata changes during the stall. */
    private Future<?> stallAllDisks() {
        return scheduler.sleep(1_000 + scheduler.newRandom().nextInt(2_000)).compose(writing -> {
            scheduler.log("STALL of all disks");
            cluster.hosts().forEach(it -> it.disk().stall(it.equals(victim()) ? STALL_MS + 1_000 : STALL_MS));
            return Future.all(scheduler.sleep(STALL_MS), seed % 2 == 0 ? changeMetadata(0) : Future.succeededFuture());
        });
    }

    /** An election takes seconds, and so does each of the following commits. */
    private Future<?> delayMetadata() {
        return scheduler
                .sleep(scheduler.newRandom().nextInt(2_000))
                .onSuccess(due -> cluster.quorum.splitVote(METADATA_DELAY_MS))
                .compose(begun -> scheduler.sleep(SETTLE_MS))
                .onSuccess(elected -> cluster.quorum.delayCommits(METADATA_DELAY_MS))
                .compose(slow -> changeMetadata(0))
                .compose(changed -> changeMetadata(1))
                .compose(changed -> changeMetadata(2))
                .onSuccess(changed -> cluster.quorum.delayCommits(0));
    }

    private Future<?> changeMetadata(int number) {
        return operator.configureTopic(Plan.PLAIN, "max.message.bytes", Integer.toString(1_000_000 + number));
    }

    /** The first pause may cause a failover. */
    private Future<?> pauseTwice() {
        return scheduler
                .sleep(QUIET_MS)
                .compose(quiet -> pause())
                .compose(resumed -> scheduler.sleep(QUIET_MS))
                .compose(quiet -> requireNoHarm(scheduler.sleep(1_000).compose(writing -> pause())));
    }

    private Future<Void> pause() {
        scheduler.log("PAUSE of node " + victim().id());
        Runnable resume = victim().node().pause();
        return scheduler.sleep(PAUSES_MS.get((int) (seed % PAUSES_MS.size()))).onSuccess(over -> resume.run());
    }

    private Host victim() {
        return cluster.hosts().get((int) (seed % cluster.hosts().size()));
    }

    private Future<?> requireNoHarm(Future<?> hiccup) {
        Map<TopicPartition, Integer> before = leaderEpochs();
        Future<?> settled = hiccup.compose(over -> scheduler.sleep(SETTLE_MS));
        List<PlainProducer> producers = Plan.partitions(Plan.PLAIN).stream()
                .flatMap(it -> Stream.of(1, -1).map(acks -> new PlainProducer(cluster, workload, it, acks)))
                .toList();
        return Future.all(producers.stream()
                        .map(it -> it.run(() -> !hiccup.isComplete()))
                        .toList())
                .compose(written -> settled)
                .onSuccess(committed -> cluster.oracle.require(
                        leaderEpochs().equals(before),
                        () -> "MOVED_LEADER: the leader epochs " + before + " have become " + leaderEpochs()))
                .compose(committed ->
                        Future.all(producers.stream().map(PlainProducer::verify).toList()));
    }

    private Map<TopicPartition, Integer> leaderEpochs() {
        return cluster.partitions().stream()
                .collect(Collectors.toMap(it -> it, it -> cluster.imageOf(it).leaderEpoch()));
    }

    private Future<?> requireLeases(Future<?> end) {
        for (Host host : cluster.hosts()) {
            cluster.oracle.require(
                    host.node().core().metadata().standing().isCurrent(), () -> "LOST_LEASE: node " + host.id());
        }
        if (!end.isComplete()) {
            scheduler.afterMs(CHECK_INTERVAL_MS, () -> requireLeases(end));
        }
        return end;
    }
}
