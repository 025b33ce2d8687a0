// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The options of a consumer in a group, beyond the group's name and topics. Immutable.
 *
 * <pre>{@code
 * consumer.join(Membership.of("workers", "orders").startingAt(Start.latest()).as("worker-7"));
 * consumer.join(Membership.matching("auditors", Pattern.compile("orders-.*")));
 * }</pre>
 */
public final class Membership {

    private final String group;
    private final List<String> topics;
    private final @Nullable Pattern pattern;
    private final Start start;
    private final @Nullable String instanceId;
    private final boolean isClassic;
    private final Set<TopicPartition> partitions;
    private final @Nullable Steering steering;
    private final Consumer<? super Set<TopicPartition>> listener;

    private Membership(
            String group,
            List<String> topics,
            @Nullable Pattern pattern,
            Start start,
            @Nullable String instanceId,
            boolean isClassic,
            Set<TopicPartition> partitions,
            @Nullable Steering steering,
            Consumer<? super Set<TopicPartition>> listener) {
        this.group = group;
        this.topics = List.copyOf(topics);
        this.pattern = pattern;
        this.start = start;
        this.instanceId = instanceId;
        this.isClassic = isClassic;
        this.partitions = Set.copyOf(partitions);
        this.steering = steering;
        this.listener = listener;
    }

    /** In these topics. One that does not exist yet is read as soon as it does. */
    public static Membership of(String group, String... topics) {
        return of(group, List.of(topics));
    }

    static Membership of(String group, List<String> topics) {
        return new Membership(group, topics, null, Start.earliest(), null, false, Set.of(), null, all -> {});
    }

    /** In all topics of which the whole name matches; those too that are created later, some seconds after that. */
    public static Membership matching(String group, Pattern topics) {
        return new Membership(group, List.of(), topics, Start.earliest(), null, false, Set.of(), null, all -> {});
    }

    /**
     * In these partitions alone, whatever other streams read: the program shares them out itself. The group stores the offsets of what is acknowledged, and must have no members.
     */
    public static Membership ofPartitions(String group, Collection<TopicPartition> partitions) {
        if (partitions.isEmpty()) {
            throw new IllegalArgumentException("ofPartitions takes at least one partition");
        }
        List<String> topics =
                partitions.stream().map(TopicPartition::topic).distinct().toList();
        return new Membership(
                group, topics, null, Start.earliest(), null, false, Set.copyOf(partitions), null, all -> {});
    }

    /** Where to begin in partitions in which the group has committed nothing; with the first record unless said. Partitions that are added later are read from their first record in any case. */
    public Membership startingAt(Start where) {
        return new Membership(group, topics, pattern, where, instanceId, isClassic, partitions, steering, listener);
    }

    /** As a static member (KIP-345): one that ends and comes back in time, with the same id, has the partitions that it had, and no other member notices. */
    public Membership as(String id) {
        return new Membership(group, topics, pattern, start, id, isClassic, partitions, steering, listener);
    }

    /** By the protocol of Kafka before 4.0, in which members share out partitions themselves. Chosen by itself where brokers know no other; needed to be in one group with clients that know no other. */
    public Membership classic() {
        return new Membership(group, topics, pattern, start, instanceId, true, partitions, steering, listener);
    }

    /** Lets the program seek, pause and resume while the stream is open. */
    public Membership steeredBy(Steering wheel) {
        return new Membership(group, topics, pattern, start, instanceId, isClassic, partitions, wheel, listener);
    }

    /**
     * Reports all partitions of the stream whenever its assignment changes. A partition is first reported when its start offset is known. So a
     * stream that starts at {@link Start#latest} gets all records that are written from then on.
     *
     * @param onChange called on the Vert.x context that subscribes
     */
    public Membership onPartitions(Consumer<? super Set<TopicPartition>> onChange) {
        return new Membership(group, topics, pattern, start, instanceId, isClassic, partitions, steering, onChange);
    }

    Consumer<? super Set<TopicPartition>> listener() {
        return listener;
    }

    String group() {
        return group;
    }

    List<String> topics() {
        return topics;
    }

    @Nullable
    Pattern pattern() {
        return pattern;
    }

    Start start() {
        return start;
    }

    @Nullable
    String instanceId() {
        return instanceId;
    }

    /** Those that the program has chosen; empty if the group shares them out. */
    Set<TopicPartition> partitions() {
        return partitions;
    }

    boolean isClassic() {
        return isClassic;
    }

    @Nullable
    Steering steering() {
        return steering;
    }
}
