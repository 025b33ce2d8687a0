// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import static io.tailrace.broker.simulation.SimFault.CORRUPTION;
import static io.tailrace.broker.simulation.SimFault.FULL_DISK;
import static io.tailrace.broker.simulation.SimFault.KILL;
import static io.tailrace.broker.simulation.SimFault.PARTITION;
import static io.tailrace.broker.simulation.SimFault.PAUSE;
import static io.tailrace.broker.simulation.SimFault.POWER_CUT;
import static io.tailrace.broker.simulation.SimFault.POWER_CUT_OF_ALL;
import static io.tailrace.broker.simulation.SimFault.REASSIGNMENT;
import static io.tailrace.broker.simulation.SimFault.RECONFIGURATION;
import static io.tailrace.broker.simulation.SimFault.SCALING;
import static io.tailrace.broker.simulation.SimFault.SLOW_DISK;

import io.tailrace.log.TopicSettings;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;

/**
 * The settings that a seed selects. Each run enables only some faults, because a mix of all hides the effects of each.
 *
 * @param meanFaultGapMs the mean time between two faults
 * @param meanPauseMs the mean time between two requests of a client
 */
record Plan(
        Scenario scenario,
        List<SimFault> faults,
        Syncs syncs,
        int minInSync,
        int shards,
        int meanFaultGapMs,
        int meanPauseMs,
        long diskLatencyNanos,
        long networkLatencyNanos) {

    /** The topic whose history is checked. */
    static final String EVENTS = "events";

    /** The topic for floods and deletions. Only the equality of its replicas is checked. */
    static final String BULK = "bulk";

    static final int PARTITIONS = 3;
    static final int FOUNDERS = 3;
    static final int MAX_NODES = 5;
    static final long CLOCK_STEP_MS = 3_600_000;
    static final long DISK_BYTES_PER_SECOND = 4 << 20;
    static final long NETWORK_BYTES_PER_SECOND = 4 << 20;

    /** When the replicas of {@link #EVENTS} sync. */
    enum Syncs {
        ALWAYS,
        /** No acknowledgement waits for a sync, so the topic survives only one crash at a time (KIP-966). */
        NEVER
    }

    static Plan of(Scenario scenario, SplittableRandom random) {
        if (scenario.kind() == Scenario.Kind.CLOCK_STEPS) {
            // Frequent steps and slow syncs, so that steps meet waiting requests and followers that are behind.
            return new Plan(scenario, List.of(SimFault.CLOCK_STEP), Syncs.ALWAYS, 2, 2, 300, 60, 100_000_000, 500_000);
        }
        if (scenario.kind() != Scenario.Kind.FAULTS && scenario.kind() != Scenario.Kind.TIERED) {
            return of(scenario, random, Syncs.ALWAYS, 2, List.of());
        }
        if (scenario.mistake() != Mistake.NONE) {
            return exposing(scenario, random);
        }
        Syncs syncs = random.nextInt(5) < 4 ? Syncs.ALWAYS : Syncs.NEVER;
        int minInSync = syncs == Syncs.NEVER || random.nextInt(4) > 0 ? 2 : 1;
        List<SimFault> faults = Arrays.stream(SimFault.values())
                .filter(fault -> random.nextInt(5) < 2 && fault.isSurvivable(syncs, minInSync))
                .toList();
        return of(scenario, random, syncs, minInSync, faults);
    }

    /** Returns a plan with the faults that expose the scenario's mistake, so that few seeds suffice. */
    private static Plan exposing(Scenario scenario, SplittableRandom random) {
        Syncs syncs = scenario.mistake() == Mistake.CRASH_TAKEN_FOR_CLEAN_STOP ? Syncs.NEVER : Syncs.ALWAYS;
        List<SimFault> faults =
                switch (scenario.mistake()) {
                    case LOST_TRANSACTION_MARKER -> List.of(PARTITION, POWER_CUT, FULL_DISK);
                    case CRASH_TAKEN_FOR_CLEAN_STOP -> List.of(POWER_CUT);
                    case DELETION_BY_OLD_IMAGE -> List.of(REASSIGNMENT, REASSIGNMENT, POWER_CUT_OF_ALL, SCALING);
                    case RECOPY_WHILE_ELIGIBLE -> List.of(CORRUPTION, CORRUPTION, RECONFIGURATION);
                    case SHRINK_BEFORE_COMMIT -> List.of(PARTITION, SLOW_DISK);
                    case PIPELINED_FETCH_TAKEN_FOR_SYNC -> List.of(SimFault.FLOOD, SLOW_DISK);
                    default -> List.of(KILL, PAUSE, PARTITION);
                };
        return of(scenario, random, syncs, 2, faults);
    }

    private static Plan of(
            Scenario scenario, SplittableRandom random, Syncs syncs, int minInSync, List<SimFault> faults) {
        return new Plan(
                scenario,
                faults,
                syncs,
                minInSync,
                1 + random.nextInt(2),
                800 + random.nextInt(4_000),
                60 + random.nextInt(400),
                random.nextBoolean() ? 200_000 : 1_000_000 + random.nextInt(8_000_000),
                random.nextBoolean() ? 100_000 : 500_000 + random.nextInt(5_000_000));
    }

    /** Segments are small and background work is frequent, so that a short run has all of it. */
    Map<String, String> nodeSettings(int nodeId) {
        Map<String, String> settings = new TreeMap<>();
        settings.put("node.id", Integer.toString(nodeId));
        settings.put("shards", Integer.toString(shards));
        settings.put("log.dirs", Host.LOG_DIRECTORY.toString());
        settings.put("cluster.listener", "127.0.0.1:9093");
        settings.put("cluster.secret", "the secret of a simulated cluster");
        settings.put("min.insync.replicas", "2");
        settings.put("replica.lag.time.max.ms", "6000");
        settings.put("leader.imbalance.check.interval.seconds", "15");
        settings.put("log.dir.min.free.bytes", "0");
        settings.put("log.retention.check.interval.ms", "2000");
        settings.put("log.segment.delete.delay.ms", "1000");
        settings.put("log.cleaner.backoff.ms", "3000");
        settings.put("log.cleaner.dedupe.buffer.size", "1048576");
        settings.put("log.scrub.interval.ms", "10000");
        // The default of an hour would reject records when a step adds to the skew of a node's clock.
        settings.put("log.message.timestamp.after.max.ms", Long.toString(2 * CLOCK_STEP_MS));
        settings.put("offsets.topic.num.partitions", "2");
        settings.put("transaction.state.log.num.partitions", "2");
        settings.put("group.consumer.session.timeout.ms", "8000");
        settings.put("group.consumer.min.session.timeout.ms", "8000");
        settings.put("group.consumer.heartbeat.interval.ms", "1000");
        settings.put("group.consumer.min.heartbeat.interval.ms", "1000");
        if (scenario.isTiered()) {
            settings.put("remote.storage.to", "/simulated/store");
            settings.put("remote.storage.sweep.interval.ms", "15000");
        }
        return settings;
    }

    Map<String, String> topicSettings(String topic) {
        Map<String, String> settings = new TreeMap<>();
        settings.put("min.insync.replicas", Integer.toString(minInSync));
        if (topic.equals(BULK)) {
            settings.put("segment.bytes", "1048576");
            settings.put("retention.bytes", "1048576");
        } else {
            settings.put(TopicSettings.INTERNAL_SEGMENT_BYTES, "16384");
            if (syncs == Syncs.NEVER) {
                settings.put("flush.messages", Long.toString(Long.MAX_VALUE));
            }
        }
        if (scenario.isTiered()) {
            settings.put("remote.storage.enable", "true");
            settings.put("local.retention.bytes", "1");
            settings.computeIfPresent(
                    TopicSettings.INTERNAL_SEGMENT_BYTES,
                    (key, bytes) -> scenario.kind() == Scenario.Kind.TIERED ? "10000" : "100000");
        }
        return settings;
    }

    static List<TopicPartition> partitions(String topic) {
        return IntStream.range(0, PARTITIONS)
                .mapToObj(index -> new TopicPartition(topic, index))
                .toList();
    }
}
