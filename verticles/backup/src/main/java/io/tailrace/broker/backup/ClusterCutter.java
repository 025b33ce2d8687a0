// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import static java.util.Objects.requireNonNull;

import io.tailrace.broker.backup.BackupCall.FindOffsets;
import io.tailrace.broker.backup.BackupCall.FoundOffsets;
import io.tailrace.cluster.bus.ListOffsets;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.internals.Topic;

/**
 * Finds a {@link ClusterCut} while clients go on. The order of the steps makes it consistent:
 *
 * <ol>
 *   <li>Log starts. Records that an application deletes after a commit are in the cut, unless the commit is.
 *   <li>Transaction coordinators finish the markers that they have begun, and hold back all others.
 *   <li>Ends of the topics with the positions of groups.
 *   <li>Ends of all other topics. They are read later, so no position lies beyond them.
 *   <li>The end of the registry's topic, so that each record has its schema.
 *   <li>The markers are released. The cut counts if no leader has changed.
 * </ol>
 *
 * <p>{@code __transaction_state} is left out: a restore aborts what is open, and producers get new ids.
 *
 * <p>Partitions without a leader are left out too, unless the cluster has transactions or share groups. The backup cannot know which transactions have
 * written to such a partition since its last copy, and a restore cannot move the positions of share groups back.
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
    private final RandomGenerator random;

    ClusterCutter(Supplier<ClusterImage> images, BackupNodes nodes, RandomGenerator random) {
        this.images = images;
        this.nodes = nodes;
        this.random = random;
    }

    /** @throws IOException with the reason, if there is no cut now */
    ClusterCut cut() throws IOException {
        ClusterImage first = images.get();
        Map<PartitionKey, PartitionImage> coordinators = led(first, TRANSACTIONS);
        Map<PartitionKey, PartitionImage> positions = led(first, POSITIONS);
        Map<PartitionKey, PartitionImage> schemas = led(first, SCHEMAS);
        Set<PartitionKey> leaderless = new HashSet<>();
        Map<PartitionKey, Long> starts = offsets(first, led(first, TRANSACTIONS.negate(), leaderless), LOG_START);
        nodes.demand(toLeaders(coordinators, new BackupCall.AwaitCoordinators(first.version())), TIMEOUT_MS);

        long hold = random.nextLong();
        Map<Integer, BackupCall> release = toLeaders(coordinators, new BackupCall.ReleaseMarkers(hold));
        ClusterImage image;
        Map<PartitionKey, PartitionImage> records;
        Map<PartitionKey, Long> ends;
        try {
            nodes.demand(toLeaders(coordinators, new BackupCall.HoldMarkers(hold)), TIMEOUT_MS);
            ends = offsets(first, positions, HIGH_WATERMARK);
            image = images.get();
            records = led(image, RECORDS, leaderless);
            ends.putAll(offsets(image, records, HIGH_WATERMARK));
            ends.putAll(offsets(image, schemas, HIGH_WATERMARK));
        } catch (IOException | RuntimeException failed) {
            nodes.ask(release, TIMEOUT_MS);
            throw failed;
        }
        nodes.demand(release, TIMEOUT_MS);

        ClusterImage last = images.get();
        Map<PartitionKey, PartitionImage> all = new LinkedHashMap<>(positions);
        all.putAll(records);
        all.putAll(schemas);
        requireSameLeaders(all, last);
        requireSameLeaders(coordinators, last);
        if (led(last, RECORDS.negate()).size() != coordinators.size() + positions.size() + schemas.size()) {
            throw new IOException("an internal topic was created meanwhile");
        }
        Map<PartitionKey, ClusterCut.Bounds> bounds = new LinkedHashMap<>();
        all.forEach((key, it) -> bounds.put(
                key,
                new ClusterCut.Bounds(
                        it.leader(), it.leaderEpoch(), starts.getOrDefault(key, 0L), requireNonNull(ends.get(key)))));
        leaderless.removeIf(key -> image.topic(key.topicId()).isEmpty());
        return new ClusterCut(image, bounds, leaderless);
    }

    private static Map<PartitionKey, PartitionImage> led(ClusterImage image, Predicate<String> topics)
            throws IOException {
        return led(image, topics, new HashSet<>());
    }

    /** @param leaderless takes the partitions that are left out; those in it stay left out */
    private static Map<PartitionKey, PartitionImage> led(
            ClusterImage image, Predicate<String> topics, Set<PartitionKey> leaderless) throws IOException {
        Map<PartitionKey, PartitionImage> found = new LinkedHashMap<>();
        for (TopicImage topic : image.topics().values()) {
            if (topics.test(topic.name())) {
                for (PartitionImage partition : topic.partitions()) {
                    PartitionKey key = PartitionKey.of(topic, partition.index());
                    if (partition.leader() != PartitionImage.NO_LEADER && !leaderless.contains(key)) {
                        found.put(key, partition);
                    } else if (mayBeLeftOut(key, image)) {
                        leaderless.add(key);
                    } else {
                        throw new IOException(key.topicPartition() + " has no leader");
                    }
                }
            }
        }
        return found;
    }

    private static boolean mayBeLeftOut(PartitionKey key, ClusterImage image) {
        return RECORDS.test(key.topic())
                && image.topic(Topic.TRANSACTION_STATE_TOPIC_NAME).isEmpty()
                && image.topic(Topic.SHARE_GROUP_STATE_TOPIC_NAME).isEmpty();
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
                        it.leader(), node -> new FindOffsets(image.version(), new ArrayList<>()))
                .parts()
                .add(new ListOffsets.Part(key, it.leaderEpoch(), which)));
        Map<PartitionKey, Long> offsets = new HashMap<>();
        nodes.demand(calls, TIMEOUT_MS).forEach((node, response) -> {
            Iterator<Long> found = ((FoundOffsets) response).offsets().iterator();
            requireNonNull(calls.get(node)).parts().forEach(part -> offsets.put(part.partition(), found.next()));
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
