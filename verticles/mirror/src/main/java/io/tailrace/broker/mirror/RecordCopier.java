// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.broker.bus.Bus;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the records of the mirrored partitions that this node leads. Followers replicate them like any other records.
 *
 * <p>Each partition is first <em>located</em>: this class looks up its leader at the source and the end of its local
 * log. A {@link SourceFetcher} then copies it, and after any error it is located again. A new leader continues where
 * its log ends, unless the metadata has a {@link Halt} for the partition.
 */
final class RecordCopier {
    private static final Logger LOG = LoggerFactory.getLogger(RecordCopier.class);
    private static final long MIN_BACKOFF_MS = 50;
    private static final long MAX_BACKOFF_MS = 1_000;

    /**
     * The pause after the mirror's state could not be stored. It is long, because each failure is logged.
     */
    private static final long STORE_BACKOFF_MS = 5_000;

    /** A failure is logged after this time, which is longer than an election in either cluster. */
    private static final long WARN_AFTER_MS = 5_000;

    /** The maximum number of warnings to log at once. The mirror's status still lists all problems. */
    private static final int MAX_WARNINGS = 10;

    /**
     * Local leader epochs are raised this far above the source's, so that most elections at the source need no new
     * epoch here.
     */
    private static final int EPOCHS_AHEAD = 100;

    private final Vertx vertx;
    private final Bus bus;
    private final SourceCluster source;
    private final OwnCluster own;
    private final MirrorMeters meters;
    private final Map<Integer, SourceFetcher> fetchers = new HashMap<>();
    private final Set<Integer> fetching = new HashSet<>();
    private Map<PartitionKey, CopiedPartition> partitions = Map.of();
    private boolean isLocating;
    private boolean isStoring;
    private boolean isClosed;
    private Map<String, String> warned = Map.of();

    RecordCopier(Vertx vertx, Bus bus, SourceCluster source, OwnCluster own, MirrorMeters meters) {
        this.vertx = vertx;
        this.bus = bus;
        this.source = source;
        this.own = own;
        this.meters = meters;
    }

    void onImage() {
        MirrorMarks marks = own.marks();
        Map<PartitionKey, CopiedPartition> led = new LinkedHashMap<>();
        for (TopicImage topic : own.following()) {
            for (PartitionImage it : topic.partitions()) {
                if (it.leader() == own.nodeId()) {
                    PartitionKey key = PartitionKey.of(topic, it.index());
                    CopiedPartition known = partitions.get(key);
                    CopiedPartition current = known == null
                            ? new CopiedPartition(
                                    topic,
                                    it.index(),
                                    it.leaderEpoch(),
                                    source.settings().emptyAtMs())
                            : known.leaderEpoch == it.leaderEpoch() ? known : known.inEpoch(it.leaderEpoch());
                    current.onMarks(marks);
                    led.put(key, current);
                }
            }
        }
        partitions = led;
        logProblems();
        startPendingWork();
    }

    void close() {
        isClosed = true;
        partitions = Map.of();
        meters.update(partitions.values());
    }

    /** Returns one problem for each topic that has been failing for longer than an election takes. */
    Map<String, String> problems() {
        return problems(MAX_BACKOFF_MS);
    }

    private Map<String, String> problems(long forMs) {
        Map<String, String> byTopic = new TreeMap<>();
        partitions.values().stream()
                .filter(it -> it.hasFailedFor(forMs))
                .forEach(it ->
                        byTopic.merge(it.key.topic(), it.problem(), (first, next) -> it.isHalted() ? next : first));
        return byTopic;
    }

    /** Starts the fetches, lookups and metadata changes that are due and not yet running. */
    private void startPendingWork() {
        if (isClosed) {
            return;
        }
        meters.update(partitions.values());
        storeMarks();
        partitions.values().stream()
                .filter(it -> it.isLocated && !fetching.contains(it.sourceLeader.node()))
                .collect(Collectors.groupingBy(it -> it.sourceLeader.node()))
                .forEach(this::fetch);
        List<CopiedPartition> waiting = unlocated();
        if (!isLocating && !waiting.isEmpty()) {
            isLocating = true;
            boolean isStuck = waiting.stream().allMatch(it -> it.hasFailedFor(MAX_BACKOFF_MS));
            vertx.timer(isStuck ? MAX_BACKOFF_MS : MIN_BACKOFF_MS)
                    .compose(paused -> locate(unlocated()))
                    .onComplete(done -> {
                        isLocating = false;
                        logProblems();
                        startPendingWork();
                    });
        }
    }

    /**
     * Writes to the cluster metadata why partitions are halted, and the source's end offsets of failing partitions.
     * Retries until the metadata has them.
     */
    private void storeMarks() {
        if (isStoring) {
            return;
        }
        Map<String, String> marks = new HashMap<>();
        for (CopiedPartition it : partitions.values()) {
            String value = it.markToStore();
            if (value != null) {
                marks.put(MirrorMarks.haltKey(it.key.topicId(), it.key.partition()), value);
            }
            if (it.hasFailedFor(MAX_BACKOFF_MS) && it.hasUnstoredLag()) {
                marks.put(MirrorMarks.sourceEndKey(it.key.topicId(), it.key.partition()), Long.toString(it.sourceEnd));
            }
        }
        if (!marks.isEmpty()) {
            isStoring = true;
            logProblems();
            own.mark(marks)
                    .onFailure(failure -> LOG.warn(
                            "the mirror cannot store the state of its partitions, and retries: {}",
                            MirrorException.reason(failure)))
                    .transform(stored -> vertx.timer(stored.succeeded() ? MIN_BACKOFF_MS : STORE_BACKOFF_MS))
                    .onComplete(paused -> {
                        isStoring = false;
                        startPendingWork();
                    });
        }
    }

    private List<CopiedPartition> unlocated() {
        return partitions.values().stream()
                .filter(it -> !it.isLocated && !it.isFetchInFlight && !it.isHalted())
                .toList();
    }

    private void fetch(int broker, List<CopiedPartition> some) {
        fetching.add(broker);
        some.forEach(it -> it.isFetchInFlight = true);
        fetchers.computeIfAbsent(broker, first -> new SourceFetcher(vertx, bus, source, own, meters, broker))
                .copy(some)
                .onComplete(done -> vertx.runOnContext(next -> {
                    some.forEach(it -> it.isFetchInFlight = false);
                    fetching.remove(broker);
                    startPendingWork();
                }));
    }

    /**
     * Prepares partitions for fetching: looks up their leaders at the source, and then aligns the local logs. The
     * lookup comes first, so that no log is truncated to match a topic that was deleted and recreated at the source.
     */
    private Future<?> locate(List<CopiedPartition> waiting) {
        return source.topics(waiting.stream().map(it -> it.key.topic()).collect(Collectors.toSet()))
                .compose(topics -> {
                    List<CopiedPartition> found = findLeaders(waiting, topics);
                    return raiseEpochs(found)
                            .compose(raised -> CopiedPartition.align(bus, found, it -> -1))
                            .compose(aligned -> findRanges(
                                    found.stream().filter(it -> it.isOutOfRange).toList()))
                            .onSuccess(done -> found.forEach(it -> it.isLocated = it.isFetchable()));
                })
                .onFailure(failure ->
                        waiting.forEach(it -> it.fail("Cannot reach the source: " + MirrorException.reason(failure))));
    }

    private static List<CopiedPartition> findLeaders(List<CopiedPartition> waiting, SourceTopics topics) {
        List<CopiedPartition> found = new ArrayList<>();
        Map<String, Map<TopicPartition, MirrorSide.Leader>> leaders = new HashMap<>();
        for (CopiedPartition it : waiting) {
            try {
                MirrorSide.Leader leader = leaders.computeIfAbsent(it.key.topic(), name -> topics.leaders(it.topic))
                        .get(it.key.topicPartition());
                if (leader == null || leader.node() < 0) {
                    throw new MirrorException(it.key.topicPartition() + " has no leader at the source.");
                }
                it.onLeaderFound(topics.original(it.topic).topicId(), leader);
                found.add(it);
            } catch (MirrorException missing) {
                it.fail(MirrorException.reason(missing));
            }
        }
        return found;
    }

    /**
     * Raises the local leader epochs above the source's. Otherwise replicas would reject the copied batches, and
     * clients that move here would ignore this cluster's metadata as outdated.
     */
    private Future<Void> raiseEpochs(List<CopiedPartition> found) {
        List<ControllerRequest.EpochFloor> floors = found.stream()
                .filter(it -> it.leaderEpoch <= it.sourceLeader.epoch())
                .map(it -> new ControllerRequest.EpochFloor(
                        it.key.topicId(), it.key.partition(), it.sourceLeader.epoch() + EPOCHS_AHEAD))
                .toList();
        return floors.isEmpty() ? Future.succeededFuture() : own.change(new ControllerRequest.RaiseEpochs(floors, -1));
    }

    private Future<?> findRanges(List<CopiedPartition> outOfRange) {
        Map<TopicPartition, MirrorSide.Leader> leaders =
                outOfRange.stream().collect(Collectors.toMap(it -> it.key.topicPartition(), it -> it.sourceLeader));
        return source.offsets(leaders, MirrorSide.Bound.START)
                .compose(starts -> source.offsets(leaders, MirrorSide.Bound.END)
                        .onSuccess(ends -> outOfRange.forEach(it -> {
                            Long start = starts.known().get(it.key.topicPartition());
                            Long end = ends.known().get(it.key.topicPartition());
                            if (start != null && end != null) {
                                it.onSourceRange(start, end);
                            }
                        })));
    }

    private void logProblems() {
        Map<String, String> problems = problems(WARN_AFTER_MS);
        problems.entrySet().stream()
                .filter(it -> !it.getValue().equals(warned.get(it.getKey())))
                .collect(Collectors.groupingBy(
                        Map.Entry::getValue, Collectors.mapping(Map.Entry::getKey, Collectors.toList())))
                .entrySet()
                .stream()
                .limit(MAX_WARNINGS)
                .forEach(it ->
                        LOG.warn("the mirror cannot copy {}: {}", MirrorSteps.shortList(it.getValue()), it.getKey()));
        warned = problems;
    }
}
