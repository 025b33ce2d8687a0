// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import static java.util.Objects.requireNonNull;

import io.tailrace.broker.backup.BackupCall.FindOffsets;
import io.tailrace.broker.backup.BackupCall.FoundOffsets;
import io.tailrace.cluster.bus.ListOffsets;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.protocol.view.ViewDefinition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.common.internals.Topic;

/**
 * Finds a {@link ClusterCut} while clients keep running. The order of the steps makes it consistent:
 *
 * <ol>
 *   <li>The log start offsets are read. So if an application deletes records after committing their offsets, the cut
 *       has the records or the commit.
 *   <li>Transaction coordinators finish the markers that they have begun, and hold back all others.
 *   <li>The end offsets of views, and of the topics that store group offsets, are read.
 *   <li>The end offsets of all other topics are read. They are read later, so no view or group offset is ahead of them.
 *   <li>The end offset of the registry's topic is read last, so that each record has its schema.
 *   <li>The markers are released. The cut is valid if no leader has changed.
 * </ol>
 *
 * <p>{@code __transaction_state} is left out: a restore aborts open transactions, and producers get new ids.
 *
 * <p>A partition without a leader is left out too. That makes the cut partial if it is an internal one, or if the
 * cluster has used transactions: the backup cannot know which of them have written to it since its last upload. A
 * cutter that accepts partial cuts also leaves out the partitions that do not respond, or that markers cannot reach.
 * Each instance makes one cut.
 */
final class ClusterCutter {

    private static final long TIMEOUT_MS = 10_000;
    private static final long LOG_START = -2;
    private static final long HIGH_WATERMARK = -1;

    private static final Predicate<String> TRANSACTIONS = Topic.TRANSACTION_STATE_TOPIC_NAME::equals;
    private static final Predicate<String> POSITIONS =
            Set.of(Topic.GROUP_METADATA_TOPIC_NAME, Topic.SHARE_GROUP_STATE_TOPIC_NAME)::contains;
    private static final Predicate<String> SCHEMAS = "_schemas"::equals;
    private static final Predicate<String> RECORDS =
            TRANSACTIONS.or(POSITIONS).or(SCHEMAS).negate();

    private final Supplier<ClusterImage> images;
    private final BackupNodes nodes;
    private final long hold;
    private final boolean acceptsPartial;
    private final Map<PartitionKey, String> leftOut = new LinkedHashMap<>();

    /** @param hold a random id for the request that holds back transaction markers */
    ClusterCutter(Supplier<ClusterImage> images, BackupNodes nodes, long hold, boolean acceptsPartial) {
        this.images = images;
        this.nodes = nodes;
        this.hold = hold;
        this.acceptsPartial = acceptsPartial;
    }

    /** @throws IOException if no cut is possible now; the message has the reason */
    ClusterCut cut() throws IOException {
        ClusterImage first = images.get();
        Map<PartitionKey, Long> starts = offsets(first, led(first, TRANSACTIONS.negate()), LOG_START);
        askCoordinators(first, new BackupCall.AwaitCoordinators(first.version()));
        isPartial(first); // throws for a partial cut, before any marker is held back
        Map<PartitionKey, PartitionImage> coordinators = led(first, TRANSACTIONS);
        Map<Integer, BackupCall> release = toLeaders(coordinators, new BackupCall.ReleaseMarkers(hold));
        ClusterImage image;
        Map<PartitionKey, Long> ends;
        try {
            askCoordinators(first, new BackupCall.HoldMarkers(hold, acceptsPartial));
            ends = offsets(first, led(first, POSITIONS), HIGH_WATERMARK);
            image = images.get();
            ends.putAll(offsets(image, led(image, views(image)), HIGH_WATERMARK));
            ends.putAll(offsets(image, led(image, RECORDS.and(views(image).negate())), HIGH_WATERMARK));
            ends.putAll(offsets(image, led(first, SCHEMAS), HIGH_WATERMARK));
        } catch (IOException | RuntimeException failed) {
            nodes.ask(release, TIMEOUT_MS);
            throw failed;
        }
        call(coordinators, release);
        ClusterImage last = images.get();
        Map<PartitionKey, PartitionImage> all = led(first, POSITIONS);
        all.putAll(led(image, RECORDS));
        all.putAll(led(first, SCHEMAS));
        requireSameLeaders(all, last);
        requireSameLeaders(led(first, TRANSACTIONS), last);
        if (internalPartitions(last) != internalPartitions(first)) {
            throw new IOException("an internal topic was created meanwhile");
        }
        Map<PartitionKey, ClusterCut.Bounds> bounds = new LinkedHashMap<>();
        all.forEach((key, it) -> bounds.put(
                key,
                new ClusterCut.Bounds(
                        it.leader(), it.leaderEpoch(), starts.getOrDefault(key, 0L), requireNonNull(ends.get(key)))));
        leftOut.keySet().removeIf(key -> image.topic(key.topicId()).isEmpty());
        return new ClusterCut(image, bounds, leftOut, isPartial(first));
    }

    private static Predicate<String> views(ClusterImage image) {
        return topic -> ViewDefinition.isView(image.configs(ConfigTarget.topic(topic)));
    }

    private static int internalPartitions(ClusterImage image) {
        return image.topics().values().stream()
                .filter(topic -> !RECORDS.test(topic.name()))
                .mapToInt(topic -> topic.partitions().size())
                .sum();
    }

    /**
     * Returns true if the restore point would be partial: some partitions are left out, and they may hold internal
     * state or parts of transactions. Throws instead if partial restore points are not allowed.
     */
    private boolean isPartial(ClusterImage image) throws IOException {
        if (leftOut.isEmpty()) {
            return false;
        }
        // Test for records rather than for the topic, because a mirror creates __transaction_state without using
        // transactions.
        boolean isPartial = offsets(image, led(image, TRANSACTIONS), HIGH_WATERMARK).values().stream()
                        .anyMatch(end -> end > 0)
                || leftOut.keySet().stream().anyMatch(key -> !RECORDS.test(key.topic()));
        if (isPartial && !acceptsPartial) {
            throw new IOException(leftOut.values().iterator().next());
        }
        return isPartial;
    }

    /** Returns the partitions of these topics that are still in the cut, and leaves out those without a leader. */
    private Map<PartitionKey, PartitionImage> led(ClusterImage image, Predicate<String> topics) {
        Map<PartitionKey, PartitionImage> found = new LinkedHashMap<>();
        for (TopicImage topic : image.topics().values()) {
            if (topics.test(topic.name())) {
                for (PartitionImage partition : topic.partitions()) {
                    PartitionKey key = PartitionKey.of(topic, partition.index());
                    if (partition.leader() == PartitionImage.NO_LEADER) {
                        leaveOut(key, "has no leader");
                    } else if (!leftOut.containsKey(key)) {
                        found.put(key, partition);
                    }
                }
            }
        }
        return found;
    }

    private void leaveOut(PartitionKey key, String reason) {
        leftOut.putIfAbsent(key, key.topicPartition() + " " + reason);
    }

    private void askCoordinators(ClusterImage image, BackupCall request) throws IOException {
        Map<PartitionKey, PartitionImage> coordinators = led(image, TRANSACTIONS);
        for (BackupCall response :
                call(coordinators, toLeaders(coordinators, request)).values()) {
            if (response instanceof BackupCall.StuckMarkers stuck) {
                stuck.partitions().forEach(it -> images.get()
                        .topic(it.topic())
                        .ifPresent(topic -> leaveOut(
                                PartitionKey.of(topic, it.partition()), "does not accept transaction markers")));
            }
        }
    }

    /**
     * Sends the calls to the partitions' leaders, and returns their responses. If a leader fails, its partitions are
     * left out if partial cuts are accepted; otherwise this throws.
     */
    private Map<Integer, BackupCall> call(
            Map<PartitionKey, PartitionImage> partitions, Map<Integer, ? extends BackupCall> calls) throws IOException {
        if (!acceptsPartial) {
            return nodes.askOrThrow(calls, TIMEOUT_MS);
        }
        Map<Integer, BackupCall> responses = nodes.ask(calls, TIMEOUT_MS);
        partitions.forEach((key, it) -> {
            if (responses.get(it.leader()) instanceof BackupCall.Declined declined) {
                leaveOut(key, "is on node " + it.leader() + ": " + declined.reason());
            }
        });
        return responses;
    }

    private static Map<Integer, BackupCall> toLeaders(Map<PartitionKey, PartitionImage> partitions, BackupCall call) {
        Map<Integer, BackupCall> calls = new TreeMap<>();
        partitions.values().forEach(partition -> calls.put(partition.leader(), call));
        return calls;
    }

    private Map<PartitionKey, Long> offsets(
            ClusterImage image, Map<PartitionKey, PartitionImage> partitions, long which) throws IOException {
        Map<Integer, FindOffsets> calls = new TreeMap<>();
        partitions.forEach((key, it) -> calls.computeIfAbsent(
                        it.leader(), node -> new FindOffsets(image.version(), new ArrayList<>(), acceptsPartial))
                .parts()
                .add(new ListOffsets.Part(key, it.leaderEpoch(), which)));
        Map<PartitionKey, Long> offsets = new HashMap<>();
        call(partitions, calls).forEach((node, response) -> {
            if (response instanceof FoundOffsets found) {
                Iterator<Long> next = found.offsets().iterator();
                for (ListOffsets.Part part : requireNonNull(calls.get(node)).parts()) {
                    long offset = next.next();
                    if (offset < 0) {
                        leaveOut(part.partition(), "is not available");
                    } else {
                        offsets.put(part.partition(), offset);
                    }
                }
            }
        });
        return offsets;
    }

    private static void requireSameLeaders(Map<PartitionKey, PartitionImage> before, ClusterImage now)
            throws IOException {
        for (Map.Entry<PartitionKey, PartitionImage> partition : before.entrySet()) {
            PartitionKey key = partition.getKey();
            int epoch = now.topic(key.topicId())
                    .map(topic -> topic.partitions().get(key.partition()).leaderEpoch())
                    .orElse(-1);
            if (epoch != partition.getValue().leaderEpoch()) {
                throw new IOException("the leader of " + key.topicPartition() + " has changed");
            }
        }
    }
}
