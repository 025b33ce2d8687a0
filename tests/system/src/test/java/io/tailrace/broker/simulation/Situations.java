// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.broker.simulation.platform.Alters;
import io.tailrace.broker.simulation.platform.SimProcess;
import io.tailrace.cluster.transaction.Transaction;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;

/**
 * Watches for the rare situations in which the broker once failed. It counts them, so that a test can assert that its
 * scenario still reaches one. Some scenarios inject their fault at exactly such a moment.
 */
public final class Situations {

    static final String CORRUPT_MARKER = "corrupt markers";
    static final String SECOND_CRASH = "crashes after corrected epochs";
    static final String SMALL_WINDOW = "windows below their first size";

    private static final long FIRST_WINDOW_BYTES = 512 << 10;

    private static SimCluster cluster;
    private static Operator operator;
    private static Scenario.Kind armed;
    private static boolean isFaultRunning;

    private Situations() {}

    static void attachTo(SimCluster newCluster, Operator newOperator) {
        cluster = newCluster;
        operator = newOperator;
        armed = null;
        isFaultRunning = false;
    }

    /** Injects the faults of the run's scenario for a time, and waits for the last one. */
    static void inject(long durationMs) {
        armed = cluster.plan.scenario().kind();
        cluster.scheduler.runFor(durationMs);
        armed = null;
        cluster.scheduler.runFor(10_000);
    }

    /** Runs a fault on the calling node's host, unless another is running. */
    private static void trigger(Scenario.Kind kind, Function<Host, Future<?>> fault) {
        SimProcess caller = cluster.scheduler.currentProcess();
        if (armed == kind && !isFaultRunning && caller != null) {
            isFaultRunning = true;
            cluster.scheduler.afterNanos(
                    0, () -> fault.apply(cluster.host(caller.host()).orElseThrow())
                            .onComplete(over -> isFaultRunning = false));
        }
    }

    @Alters(value = "LongConsumer.accept", in = "ProducerLoader", lastArgument = true)
    public static long onCorruptMarker(long offset) {
        cluster.count(CORRUPT_MARKER);
        return offset;
    }

    @Alters(value = "Math.clamp", in = "ReplicaWindow")
    public static long onWindow(long limitBytes) {
        if (limitBytes < FIRST_WINDOW_BYTES) {
            cluster.count(SMALL_WINDOW);
        }
        return limitBytes;
    }

    /** Makes compaction overlook the start of each epoch. */
    @Alters(value = "RecordBatchView.partitionLeaderEpoch", in = "RetentionFilter")
    public static int onCompactedEpoch(int epoch) {
        return cluster.plan.scenario().kind() == Scenario.Kind.HIDDEN_EPOCH_START ? -1 : epoch;
    }

    /** Holds the markers up, and meanwhile gives their coordinator a new epoch by taking a replica away. */
    @Alters(value = "Endings.end", lastArgument = true)
    public static Transaction onMarkersBegun(Transaction transaction) {
        trigger(Scenario.Kind.EPOCH_DURING_MARKERS, coordinator -> {
            List<Integer> replicas = new ArrayList<>(List.of(1, 2, 3));
            replicas.sort(Comparator.comparing(id -> id != coordinator.id()));
            Host slow = cluster.host(replicas.getLast()).orElseThrow();
            slow.disk().setSpeed(Plan.DISK_BYTES_PER_SECOND, TimeUnit.SECONDS.toNanos(2));
            reassignCoordinators(replicas.subList(0, 2));
            return cluster.scheduler.sleep(1_000).compose(later -> {
                slow.disk()
                        .setSpeed(
                                Plan.DISK_BYTES_PER_SECOND, cluster.plan.pace().diskLatencyNanos());
                reassignCoordinators(replicas);
                return cluster.scheduler.sleep(5_000);
            });
        });
        return transaction;
    }

    private static void reassignCoordinators(List<Integer> replicas) {
        for (int index = 0; index < Plan.COORDINATOR_PARTITIONS; index++) {
            operator.reassign(new TopicPartition(Topic.TRANSACTION_STATE_TOPIC_NAME, index), replicas);
        }
    }

    /** Kills a node before a checkpoint has the epoch of the batch that it is appending. */
    @Alters(value = "LogTickets.epochStarted", lastArgument = true)
    public static long onNewEpoch(long startOffset) {
        SimProcess caller = cluster.scheduler.currentProcess();
        if (armed == Scenario.Kind.CRASHES_AT_NEW_EPOCHS && !isFaultRunning && caller != null) {
            cluster.host(caller.host()).orElseThrow().disk().stallAfter(0);
        }
        trigger(Scenario.Kind.CRASHES_AT_NEW_EPOCHS, host -> crash(host, 5)
                .compose(up -> cluster.scheduler.sleep(4_000)));
        return startOffset;
    }

    /** Cuts the power again once the recovery has corrected the epochs from the batches, and has moved on. */
    @Alters(value = "Consumer.accept", in = "LogLoader.load", lastArgument = true)
    public static Object onCorrectedEpochs(Object epochs) {
        SimProcess caller = cluster.scheduler.currentProcess();
        if (armed == Scenario.Kind.CRASHES_AT_NEW_EPOCHS && caller != null) {
            cluster.scheduler.afterMs(1_000, () -> {
                if (caller.isAlive()) {
                    cluster.count(SECOND_CRASH);
                    crash(cluster.host(caller.host()).orElseThrow(), 0);
                }
            });
        }
        return epochs;
    }

    private static Future<?> crash(Host host, long delayMs) {
        return cluster.scheduler
                .sleep(delayMs)
                .onSuccess(due -> host.losePower())
                .compose(off -> cluster.scheduler.sleep(500))
                .onSuccess(on -> host.start());
    }
}
