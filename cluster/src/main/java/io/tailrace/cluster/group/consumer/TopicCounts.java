// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import com.google.re2j.Pattern;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** A view of the cluster image for groups: which topics exist, and how many partitions they have. */
public final class TopicCounts {

    private final Supplier<ClusterImage> image;
    private final ReadRacks readRacks;

    /**
     * @param image supplies the latest image; read when requests are handled, never when records are applied
     */
    public TopicCounts(Supplier<ClusterImage> image) {
        this(image, ReadRacks.NONE);
    }

    public TopicCounts(Supplier<ClusterImage> image, ReadRacks readRacks) {
        this.image = image;
        this.readRacks = readRacks;
    }

    /** Returns a member's rack as assignors see it: empty if it has none, or if racks are ignored. */
    public String memberRack(@Nullable String rackId) {
        return rackId == null || readRacks == ReadRacks.NONE ? "" : rackId;
    }

    /** Returns the racks in which each partition is local, according to the current image. */
    public Function<PartitionId, Set<String>> racks() {
        ClusterImage now = image.get();
        return id -> {
            Set<String> racks = new TreeSet<>();
            now.topic(id.topicId())
                    .filter(topic -> id.partition() < topic.partitions().size())
                    .map(topic -> topic.partitions().get(id.partition()).replicas())
                    .ifPresent(replicas -> (readRacks == ReadRacks.REPLICAS ? replicas : replicas.subList(0, 1))
                            .forEach(node -> Optional.ofNullable(now.brokers().get(node))
                                    .flatMap(BrokerImage::rack)
                                    .ifPresent(racks::add)));
            return racks;
        };
    }

    long version() {
        return image.get().version();
    }

    /**
     * Returns an object whose identity changes whenever a topic is created, deleted or gets more partitions. Changes of
     * leaders and replicas do not affect it.
     */
    public Object identity() {
        return image.get().topicNames();
    }

    public Map<String, String> groupConfigs(String groupId) {
        return image.get().groupConfigs().getOrDefault(groupId, Map.of());
    }

    /** Returns the partition counts of the named topics, sorted by topic id. Unknown names are skipped. */
    public NavigableMap<Uuid, Integer> counts(NavigableSet<String> names) {
        NavigableMap<Uuid, Integer> counts = new TreeMap<>();
        for (String name : names) {
            image.get()
                    .topic(name)
                    .ifPresent(
                            topic -> counts.put(topic.id(), topic.partitions().size()));
        }
        return Collections.unmodifiableNavigableMap(counts);
    }

    /** Returns how many partitions a topic has; 0 if there is no such topic. */
    public int count(String name) {
        return image.get().topic(name).map(topic -> topic.partitions().size()).orElse(0);
    }

    /** Returns a number that changes when one of these topics is created, deleted, recreated or grows; 0 for none. */
    public long hash(NavigableSet<String> names) {
        long hash = 0;
        for (Map.Entry<Uuid, Integer> topic : counts(names).entrySet()) {
            hash = mix(hash ^ topic.getKey().getMostSignificantBits());
            hash = mix(hash ^ topic.getKey().getLeastSignificantBits());
            hash = mix(hash ^ topic.getValue());
        }
        return hash;
    }

    /**
     * Mixes the bits of a hash with the finalizer of SplitMix64 (Steele, Lea, Flood 2014). A constant is added first,
     * so that 0 does not map to 0.
     */
    private static long mix(long value) {
        long z = value + 0x9E3779B97F4A7C15L;
        z = (z ^ (z >>> 30)) * 0xBF58476D1CE4E5B9L;
        z = (z ^ (z >>> 27)) * 0x94D049BB133111EBL;
        return z ^ (z >>> 31);
    }

    /**
     * Identifies the partition of an offset commit by topic id. If the commit has no topic id, looks the topic up by
     * name, and returns empty if it does not exist.
     */
    Optional<PartitionId> partition(TopicPartition partition, Uuid topicId) {
        if (!topicId.equals(Uuid.ZERO_UUID)) {
            return Optional.of(new PartitionId(topicId, partition.partition()));
        }
        return image.get().topic(partition.topic()).map(topic -> new PartitionId(topic.id(), partition.partition()));
    }

    /** Looks the topic up by name; returns empty if it does not exist. */
    Optional<PartitionId> partition(String topic, int number) {
        return image.get().topic(topic).map(known -> new PartitionId(known.id(), number));
    }

    public Optional<String> name(Uuid topicId) {
        return image.get().topic(topicId).map(TopicImage::name);
    }

    Predicate<PartitionId> among(NavigableSet<String> names) {
        Map<Uuid, Integer> counts = new HashMap<>(counts(names));
        return partition -> partition.partition() < counts.getOrDefault(partition.topicId(), 0);
    }

    /**
     * Returns the topics that a pattern matches in full. RE2 runs in time linear in the names, whatever the pattern.
     */
    NavigableSet<String> matching(String regex, Predicate<String> visible) {
        Pattern pattern = Pattern.compile(regex);
        NavigableSet<String> names = new TreeSet<>();
        for (TopicImage topic : image.get().topics().values()) {
            if (pattern.matches(topic.name()) && visible.test(topic.name())) {
                names.add(topic.name());
            }
        }
        return names;
    }
}
