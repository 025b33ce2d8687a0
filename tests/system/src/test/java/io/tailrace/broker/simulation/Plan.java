// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import static io.tailrace.broker.simulation.SimFault.CHANGED_BIT;
import static io.tailrace.broker.simulation.SimFault.CLOCK_STEP;
import static io.tailrace.broker.simulation.SimFault.CORRUPTION;
import static io.tailrace.broker.simulation.SimFault.FLOOD;
import static io.tailrace.broker.simulation.SimFault.FULL_DISK;
import static io.tailrace.broker.simulation.SimFault.KILL;
import static io.tailrace.broker.simulation.SimFault.PARTITION;
import static io.tailrace.broker.simulation.SimFault.PAUSE;
import static io.tailrace.broker.simulation.SimFault.POWER_CUT;
import static io.tailrace.broker.simulation.SimFault.POWER_CUT_OF_ALL;
import static io.tailrace.broker.simulation.SimFault.REASSIGNMENT;
import static io.tailrace.broker.simulation.SimFault.RECONFIGURATION;
import static io.tailrace.broker.simulation.SimFault.REELECTION;
import static io.tailrace.broker.simulation.SimFault.REMOVED_SEGMENTS;
import static io.tailrace.broker.simulation.SimFault.RESTART_OF_ALL;
import static io.tailrace.broker.simulation.SimFault.SCALING;
import static io.tailrace.broker.simulation.SimFault.SLOW_DISK;
import static io.tailrace.broker.simulation.SimFault.STORE_OUTAGE;

import io.tailrace.cluster.metadata.LeaderRacks;
import io.tailrace.cluster.metadata.ScheduleTopics;
import io.tailrace.cluster.metadata.StreamTopics;
import io.tailrace.log.TopicSettings;
import io.tailrace.protocol.view.ViewDefinition;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;

/**
 * The cluster, the clients and the faults that a seed selects. Each run has only some features and faults, because a mix
 * of all hides the effects of each.
 *
 * @param nodes how many nodes the cluster begins with
 * @param racks the rack of each node that may ever start, from node 1 on
 */
record Plan(
        Scenario scenario,
        Set<Feature> features,
        List<SimFault> faults,
        int nodes,
        List<Integer> racks,
        Syncs syncs,
        int minInSync,
        Sizes sizes,
        Pace pace) {

    /** The topic whose history is checked. */
    static final String EVENTS = "events";

    /** The topic for floods and deletions. Only the equality of its replicas is checked. */
    static final String BULK = "bulk";

    /** The topic that retention must keep small. */
    static final String EXPIRING = "expiring";

    /** The topic that compaction must keep small. */
    static final String TABLE = "table";

    /** The topic of the producers without idempotence. */
    static final String PLAIN = "plain";

    /** The topic of the durable streams. */
    static final String STREAMS = "streams";

    /** The scheduling topic. */
    static final String TIMERS = "timers";

    /** The target of {@link #TIMERS}. */
    static final String DUE = "due";

    /** The source of {@link #VIEW}. */
    static final String ROWS = "rows";

    static final String VIEW = "view";

    /** The compacted topic that pages read. */
    static final String ITEMS = "items";

    static final int PARTITIONS = 3;
    static final int COORDINATOR_PARTITIONS = 2;
    static final int MIN_NODES = 3;
    static final int MAX_NODES = 6;
    static final int SMALL_SEGMENT_BYTES = 4_096;
    static final long RETENTION_MS = 20_000;
    static final long DELETE_RETENTION_MS = 3_000;
    static final long CLOCK_STEP_MS = 3_600_000;
    static final long DISK_BYTES_PER_SECOND = 4 << 20;
    static final long NETWORK_BYTES_PER_SECOND = 4 << 20;
    static final String SECRET = "the secret of a simulated cluster";
    static final String BACKUP_PLACE = "/simulated/backup";

    /** When the replicas of {@link #EVENTS} sync. */
    enum Syncs {
        ALWAYS,
        /** No acknowledgement waits for a sync, so the topic survives only one crash at a time (KIP-966). */
        NEVER
    }

    /**
     * The sizes in {@link #EVENTS}.
     *
     * @param localRetention the key and the value that limit the local part of a tiered topic
     */
    record Sizes(int segmentBytes, int maxBatchRecords, Map.Entry<String, String> localRetention) {

        static final Sizes PLAIN = new Sizes(16_384, 3, Map.entry("local.retention.bytes", "1"));

        static Sizes of(SplittableRandom random) {
            return new Sizes(
                    2_048 << random.nextInt(4),
                    1 << random.nextInt(4),
                    switch (random.nextInt(4)) {
                        case 0 -> Map.entry("local.retention.bytes", "30000");
                        case 1 -> Map.entry("local.retention.ms", "10000");
                        default -> PLAIN.localRetention;
                    });
        }

        /** The largest batch fits into a segment. */
        int maxRecordBytes() {
            return segmentBytes / (maxBatchRecords + 2);
        }
    }

    /**
     * @param meanFaultGapMs the mean time between two faults
     * @param meanPauseMs the mean time between two requests of a client
     */
    record Pace(int shards, int meanFaultGapMs, int meanPauseMs, long diskLatencyNanos, long networkLatencyNanos) {

        static Pace of(SplittableRandom random) {
            return new Pace(
                    1 + random.nextInt(2),
                    800 + random.nextInt(4_000),
                    60 + random.nextInt(400),
                    random.nextBoolean() ? 200_000 : 1_000_000 + random.nextInt(8_000_000),
                    random.nextBoolean() ? 100_000 : 500_000 + random.nextInt(5_000_000));
        }

        /** Keeps a run cheap, although it has more clients and more faults to choose from. */
        Pace forManyClients() {
            return new Pace(shards, meanFaultGapMs / 2, 2 * meanPauseMs + 100, diskLatencyNanos, networkLatencyNanos);
        }

        Pace withFaultGap(int gapMs) {
            return new Pace(shards, gapMs, meanPauseMs, diskLatencyNanos, networkLatencyNanos);
        }
    }

    static Plan of(Scenario scenario) {
        SplittableRandom random = new SplittableRandom(~scenario.seed());
        Plan plain = new Plan(
                scenario,
                EnumSet.of(Feature.TRANSACTIONS),
                List.of(),
                MIN_NODES,
                List.of(),
                Syncs.ALWAYS,
                2,
                Sizes.PLAIN,
                Pace.of(random));
        if (Scenario.OUTAGES.contains(scenario.kind())) {
            return drawn(scenario, plain.pace.forManyClients(), random).forOutage();
        }
        return switch (scenario.kind()) {
            case FAULTS -> drawn(scenario, plain.pace.forManyClients(), random);
            case AIMED_FAULTS -> plain.exposing(scenario.mistake(), random);
            // Frequent steps and slow syncs, so that steps meet waiting requests and followers that are behind.
            case CLOCK_STEPS, UNSEEN_CLOCK_STEPS ->
                plain.with(CLOCK_STEP).with(new Pace(2, 300, 60, 100_000_000, 500_000));
            // Slow syncs, so that faults and new records meet deliveries that are under way.
            case SCHEDULES ->
                plain.withoutFeatures()
                        .with(Feature.SCHEDULES)
                        .with(
                                KILL,
                                PARTITION,
                                CLOCK_STEP,
                                List.of(POWER_CUT, PAUSE, SimFault.RESTART, REASSIGNMENT)
                                        .get(random.nextInt(4)))
                        .with(new Pace(2, 2_000, 400, 20_000_000, 500_000));
            // Slow syncs, so that faults meet batches that are under way.
            case VIEWS ->
                plain.with(Feature.VIEWS)
                        .with(Feature.PAGES)
                        .withNodes(MIN_NODES + random.nextInt(2), random)
                        .with(
                                KILL,
                                PARTITION,
                                POWER_CUT,
                                List.of(
                                                PAUSE,
                                                REASSIGNMENT,
                                                FULL_DISK,
                                                CLOCK_STEP,
                                                SimFault.LOST_DISK,
                                                POWER_CUT_OF_ALL)
                                        .get(random.nextInt(6)))
                        .with(new Pace(2, 2_000, 400, 20_000_000, 500_000));
            case MEMBERS ->
                plain.withoutFeatures()
                        .with(Feature.MEMBERS)
                        .withNodes(MIN_NODES + random.nextInt(2), random)
                        .with(
                                KILL,
                                PARTITION,
                                List.of(POWER_CUT, REASSIGNMENT, FULL_DISK, SimFault.RESTART)
                                        .get(random.nextInt(4)))
                        .with(new Pace(1, 6_000, 400, 5_000_000, 500_000));
            case OPERATIONS -> plain.forOperations(random);
            case HANGING_STORE -> plain.with(Feature.TIERING).with(new Sizes(100_000, 3, Sizes.PLAIN.localRetention));
            case LOST_MAJORITY ->
                plain.withNodes(5, random).with(Feature.DURABLE_STREAMS).with(Feature.SHARE_GROUPS);
            case LOST_REPLICAS, EMPTY_LEADER, COMPACTED_EPOCH_START, HIDDEN_EPOCH_START ->
                new Plan(
                        scenario,
                        plain.features,
                        List.of(),
                        5,
                        racks(random),
                        Syncs.ALWAYS,
                        1,
                        Sizes.PLAIN,
                        plain.pace);
            // A transaction coordinator without clients has no failed write, and so keeps its old state.
            case REPLACED_LEADER ->
                (scenario.seed() % 2 == 0 ? plain : plain.withoutFeatures())
                        .with(Feature.DURABLE_STREAMS)
                        .with(Feature.SHARE_GROUPS);
            case REPLACED_SCHEMA_LEADER -> plain.withNodes(5, random).with(Feature.SCHEMAS);
            default -> plain;
        };
    }

    private static Plan drawn(Scenario scenario, Pace pace, SplittableRandom random) {
        Set<Feature> features = EnumSet.allOf(Feature.class);
        features.removeAll(Feature.DERIVED);
        features.remove(Feature.MEMBERS);
        features.removeIf(feature -> random.nextInt(feature == Feature.TRANSACTIONS ? 4 : 2) == 0);
        Syncs syncs = random.nextInt(6) > 0 ? Syncs.ALWAYS : Syncs.NEVER;
        int minInSync = syncs == Syncs.NEVER || random.nextInt(6) > 0 ? 2 : 1;
        int odds = 2 + random.nextInt(3);
        List<SimFault> faults = Arrays.stream(SimFault.values())
                .filter(SimFault::mayOverlap)
                .filter(fault ->
                        random.nextInt(odds) == 0 && fault.isSurvivable(syncs, minInSync) && fault.appliesTo(features))
                .toList();
        int nodes = MIN_NODES + Math.max(0, random.nextInt(4) - 1);
        List<Integer> racks = racks(random);
        Sizes sizes = Sizes.of(random);
        // Each of these has several clients, and so is drawn more rarely.
        Feature.DERIVED.stream().filter(feature -> random.nextInt(3) == 0).forEach(features::add);

        return new Plan(scenario, features, faults, nodes, racks, syncs, minInSync, sizes, pace);
    }

    /** Returns a plan with a share of all faults, and the features that they need. */
    private Plan forOperations(SplittableRandom random) {
        int shares = Scenario.SHARES_OF_OPERATIONS;
        List<SimFault> share = new ArrayList<>(Arrays.stream(SimFault.values())
                .filter(fault -> fault.ordinal() % shares == Math.floorMod(scenario.seed(), shares))
                .toList());
        Collections.shuffle(share, random);
        Set<Feature> needed = EnumSet.copyOf(Feature.DERIVED);
        needed.addAll(List.of(Feature.BACKUP, Feature.TIERING));
        if (share.contains(SimFault.RACK_LOSS)) {
            needed.add(Feature.RACKS);
        }
        return new Plan(
                scenario,
                needed,
                share,
                MIN_NODES + 1,
                racks(random),
                syncs,
                minInSync,
                new Sizes(SMALL_SEGMENT_BYTES, 3, sizes.localRetention),
                new Pace(1, 2_000, 600, 2_000_000, 500_000));
    }

    /** An outage is the only fault of its run, and always meets transactions. */
    private Plan forOutage() {
        Syncs needed = scenario.kind() == Scenario.Kind.LOST_NODE_AFTER_POWER_CUT ? Syncs.ALWAYS : syncs;
        return new Plan(scenario, features, List.of(), nodes, racks, needed, minInSync, sizes, pace)
                .with(Feature.TRANSACTIONS);
    }

    private static List<Integer> racks(SplittableRandom random) {
        List<Integer> racks = new ArrayList<>(List.of(0, 0, 1, 1, 2, 2));
        Collections.shuffle(racks, random);
        return racks;
    }

    /** Returns a plan with the features and faults that expose a mistake, so that few seeds suffice. */
    private Plan exposing(Mistake mistake, SplittableRandom random) {
        return switch (mistake) {
            case LOST_TRANSACTION_MARKER -> with(PARTITION, POWER_CUT, FULL_DISK);
            case CRASH_TAKEN_FOR_CLEAN_STOP ->
                new Plan(scenario, features, List.of(POWER_CUT), nodes, racks, Syncs.NEVER, minInSync, sizes, pace);
            case DELETION_BY_OLD_IMAGE -> with(REASSIGNMENT, REASSIGNMENT, POWER_CUT_OF_ALL, SCALING);
            case RECOPY_WHILE_ELIGIBLE -> with(CORRUPTION, CORRUPTION, RECONFIGURATION);
            case EXPANSION_BELOW_EPOCH_START -> with(KILL, SLOW_DISK).with(pace.withFaultGap(800));
            case SHRINK_BEFORE_COMMIT -> with(PARTITION, SLOW_DISK);
            case PIPELINED_FETCH_TAKEN_FOR_SYNC -> with(FLOOD, SLOW_DISK);
            case REVOCATIONS_OF_AN_EMPTY_READ -> with(Feature.REVOCATIONS).with(RESTART_OF_ALL);
            case UNCHECKED_COORDINATOR_BATCH ->
                with(Feature.IDLE_GROUPS).with(CHANGED_BIT, CHANGED_BIT, PAUSE).with(pace.withFaultGap(500));
            case RETENTION_BY_WALL_CLOCK -> with(CLOCK_STEP);
            case VOTERS_IN_ONE_RACK -> withNodes(5, random).with(Feature.RACKS);
            case GAP_TAKEN_FOR_DELETION ->
                with(Feature.TIERING)
                        .with(STORE_OUTAGE, REMOVED_SEGMENTS)
                        .with(new Sizes(SMALL_SEGMENT_BYTES, 3, sizes.localRetention));
            case UNSAVED_ABORTED_TRANSACTION ->
                with(POWER_CUT_OF_ALL)
                        .with(new Sizes(400, 1, sizes.localRetention))
                        .with(pace.withFaultGap(4_000));
            case ENTRY_OF_AN_EARLIER_TERM, UNNOTICED_ELECTION -> with(REELECTION, REELECTION, RECONFIGURATION);
            default -> with(KILL, PAUSE, PARTITION);
        };
    }

    private Plan with(SimFault... only) {
        return new Plan(scenario, features, List.of(only), nodes, racks, syncs, minInSync, sizes, pace);
    }

    private Plan with(Feature added) {
        Set<Feature> more = EnumSet.of(added);
        more.addAll(features);
        return new Plan(scenario, more, faults, nodes, racks, syncs, minInSync, sizes, pace);
    }

    private Plan withoutFeatures() {
        return new Plan(scenario, Set.of(), faults, nodes, racks, syncs, minInSync, sizes, pace);
    }

    private Plan withNodes(int count, SplittableRandom random) {
        return new Plan(scenario, features, faults, count, racks(random), syncs, minInSync, sizes, pace);
    }

    private Plan with(Sizes other) {
        return new Plan(scenario, features, faults, nodes, racks, syncs, minInSync, other, pace);
    }

    private Plan with(Pace other) {
        return new Plan(scenario, features, faults, nodes, racks, syncs, minInSync, sizes, other);
    }

    boolean has(Feature feature) {
        return features.contains(feature);
    }

    int rackOf(int nodeId) {
        return racks.get(nodeId - 1);
    }

    /** Segments are small and background work is frequent, so that a short run has all of it. */
    Map<String, String> nodeSettings(int nodeId) {
        Map<String, String> settings = new TreeMap<>();
        settings.put("node.id", Integer.toString(nodeId));
        settings.put("shards", Integer.toString(pace.shards));
        settings.put("log.dirs", Host.LOG_DIRECTORY.toString());
        settings.put("cluster.listener", "127.0.0.1:9093");
        settings.put("cluster.secret", SECRET);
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
        settings.put("offsets.topic.num.partitions", Integer.toString(COORDINATOR_PARTITIONS));
        settings.put("transaction.state.log.num.partitions", Integer.toString(COORDINATOR_PARTITIONS));
        settings.put("share.coordinator.state.topic.num.partitions", "1");
        settings.put("group.consumer.session.timeout.ms", "8000");
        settings.put("group.consumer.min.session.timeout.ms", "8000");
        settings.put("group.consumer.heartbeat.interval.ms", "1000");
        settings.put("group.consumer.min.heartbeat.interval.ms", "1000");
        settings.put("group.share.delivery.count.limit", "10");
        if (scenario.kind() == Scenario.Kind.OVERLOAD) {
            settings.put("node.demotion.enable", "false"); // back-pressure alone must keep the slow node in sync
        }
        if (has(Feature.RACKS)) {
            settings.put("broker.rack", "rack-" + rackOf(nodeId));
        }
        if (has(Feature.TIERING)) {
            settings.put("remote.storage.to", "/simulated/store");
            settings.put("remote.storage.sweep.interval.ms", "8000");
            if (has(Feature.ENCRYPTED_TIERING)) {
                settings.put("remote.storage.secret", SECRET);
            }
        }
        if (has(Feature.BACKUP)) {
            settings.put("backup.to", BACKUP_PLACE);
            settings.put("backup.secret", SECRET);
            settings.put("backup.interval.ms", "3000");
            settings.put("backup.partition.wait.ms", "6000");
            settings.put("backup.retention.ms", "60000");
            settings.put("backup.verify.interval.ms", "20000");
        }
        return settings;
    }

    List<String> topics() {
        List<String> topics = new ArrayList<>(List.of(EVENTS, BULK, EXPIRING));
        if (Scenario.PLANNED.contains(scenario.kind()) || Scenario.HICCUPS.contains(scenario.kind())) {
            topics.add(PLAIN);
        }
        if (has(Feature.PAGES)) {
            topics.add(ITEMS);
        }
        if (has(Feature.SCHEDULES)) {
            topics.addAll(List.of(DUE, TIMERS));
        }
        if (has(Feature.VIEWS)) {
            topics.addAll(List.of(ROWS, VIEW));
        }
        if (has(Feature.MEMBERS)) {
            topics.addAll(Members.TOPICS);
        }
        if (has(Feature.COMPACTION)) {
            topics.add(TABLE);
        }
        if (has(Feature.DURABLE_STREAMS)) {
            topics.add(STREAMS);
        }
        return topics;
    }

    Map<String, String> topicSettings(String topic) {
        Map<String, String> settings = new TreeMap<>();
        // The default is 2, but not for the two replicas that a reassignment may leave.
        if (minInSync != 2 || faults.contains(SimFault.REASSIGNMENT)) {
            settings.put("min.insync.replicas", Integer.toString(minInSync));
        }
        switch (topic) {
            case BULK -> settings.putAll(Map.of("segment.bytes", "1048576", "retention.bytes", "1048576"));
            case STREAMS -> settings.put(StreamTopics.KEY, "true");
            case Members.BOARD -> settings.putAll(Members.BOARD_SETTINGS);
            case Members.CREWS -> settings.putAll(Members.CREWS_SETTINGS);
            case VIEW ->
                settings.putAll(Map.of(
                        ViewDefinition.SOURCE,
                        ROWS,
                        ViewDefinition.BY,
                        "tenant",
                        ViewDefinition.COLUMNS,
                        "tenant,value",
                        "max.compaction.lag.ms",
                        "2000",
                        "delete.retention.ms",
                        Long.toString(DELETE_RETENTION_MS)));
            case EXPIRING -> {
                settings.put(TopicSettings.INTERNAL_SEGMENT_BYTES, Integer.toString(SMALL_SEGMENT_BYTES));
                settings.put("retention.bytes", Integer.toString(SMALL_SEGMENT_BYTES));
                settings.put("retention.ms", Long.toString(RETENTION_MS));
            }
            case TABLE, TIMERS, ITEMS -> {
                settings.put(TopicSettings.INTERNAL_SEGMENT_BYTES, Integer.toString(SMALL_SEGMENT_BYTES));
                settings.put("cleanup.policy", "compact");
                settings.put("delete.retention.ms", Long.toString(DELETE_RETENTION_MS));
                settings.put("min.cleanable.dirty.ratio", "0.1");
            }
            default -> {
                settings.put(TopicSettings.INTERNAL_SEGMENT_BYTES, Integer.toString(sizes.segmentBytes));
                if (syncs == Syncs.NEVER) {
                    settings.put("flush.messages", Long.toString(Long.MAX_VALUE));
                }
            }
        }
        if (topic.equals(TIMERS)) {
            settings.put(ScheduleTopics.KEY, DUE);
        }
        if (has(Feature.RACKS) && has(Feature.LEADER_RACKS)) {
            settings.put(LeaderRacks.KEY, "rack-" + rackOf(2));
        }
        if (has(Feature.TIERING) && !Set.of(TABLE, STREAMS, TIMERS, ITEMS, VIEW).contains(topic)) {
            Map.Entry<String, String> local = (topic.equals(EVENTS) ? sizes : Sizes.PLAIN).localRetention;
            settings.put("remote.storage.enable", "true");
            settings.put(local.getKey(), local.getValue());
        }
        return settings;
    }

    static List<TopicPartition> partitions(String topic) {
        return IntStream.range(0, Set.of(EVENTS, BULK, PLAIN, DUE, ROWS).contains(topic) ? PARTITIONS : 1)
                .mapToObj(index -> new TopicPartition(topic, index))
                .toList();
    }
}
