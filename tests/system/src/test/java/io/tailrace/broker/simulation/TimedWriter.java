// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.broker.simulation.platform.Scheduler;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Measures how fast a partition acknowledges records with {@code acks=all}. It always knows the latest leader, so its
 * waits are the cluster's, and not a client's.
 */
final class TimedWriter {

    static final long PAUSE_MS = 250;

    /** The longest time without an acknowledgement once the cluster has settled. */
    private static final long MAX_GAP_MS = 3_000;

    /** Less than the mean time of one sync of a very slow disk. */
    private static final long TOLERANCE_MS = 50;

    private final SimCluster cluster;
    private final Scheduler scheduler;
    private final Client client;
    private final TopicPartition partition;
    private final List<Long> latenciesMs = new ArrayList<>();

    /** The nodes with a request in flight. */
    private final Set<Integer> awaitedNodes = new HashSet<>();

    private long healthyMedianMs;
    private long lastAcknowledgedMs;
    private long longestGapMs;

    TimedWriter(SimCluster cluster, TopicPartition partition) {
        this.cluster = cluster;
        this.scheduler = cluster.scheduler;
        this.client = new Client(cluster);
        this.partition = partition;
    }

    static MemoryRecords newBatch(Scheduler scheduler) {
        return MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(scheduler.wallClockMs(), new byte[100]));
    }

    void run(BooleanSupplier condition) {
        if (condition.getAsBoolean()) {
            int leader = cluster.imageOf(partition).leader();
            if (leader >= 0 && awaitedNodes.add(leader)) {
                write(leader).onComplete(done -> awaitedNodes.remove(leader));
            }
            scheduler.afterMs(PAUSE_MS, () -> run(condition));
        }
    }

    private Future<?> write(int leader) {
        long beganMs = scheduler.nowMs();
        return client.produceAt(leader, partition, newBatch(scheduler), -1).onSuccess(error -> {
            if (error == Errors.NONE) {
                latenciesMs.add(scheduler.nowMs() - beganMs);
                endGap();
            }
        });
    }

    private void endGap() {
        longestGapMs = Math.max(longestGapMs, scheduler.nowMs() - lastAcknowledgedMs);
        lastAcknowledgedMs = scheduler.nowMs();
    }

    /** Takes the speed so far for that of a healthy cluster. */
    void takeBaseline() {
        healthyMedianMs = medianMs();
    }

    void beginMeasurement() {
        latenciesMs.clear();
        lastAcknowledgedMs = scheduler.nowMs();
        longestGapMs = 0;
    }

    void checkMeasurement() {
        endGap();
        if (longestGapMs > MAX_GAP_MS) {
            scheduler.violation("STALLED_PARTITION: " + partition + " took no record for " + longestGapMs + " ms: "
                    + cluster.imageOf(partition));
        } else if (medianMs() > 2 * healthyMedianMs + TOLERANCE_MS) {
            scheduler.violation("SLOW_ACKNOWLEDGEMENTS: the median of " + partition + " is " + medianMs()
                    + " ms, and was " + healthyMedianMs + " ms: " + cluster.imageOf(partition));
        }
    }

    private long medianMs() {
        return latenciesMs.stream()
                .sorted()
                .skip(latenciesMs.size() / 2)
                .findFirst()
                .orElse(0L);
    }
}
