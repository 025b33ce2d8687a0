// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.smallrye.mutiny.Uni;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;

/**
 * Looks after topics, groups and their offsets, on the connections that the client has anyway.
 *
 * <pre>{@code
 * client.admin().createTopic("orders", 12)
 *         .chain(() -> client.admin().lag("workers"))
 *         .subscribe().with(lag -> log.info("records to go: {}", lag));
 * }</pre>
 *
 * <p>Nothing happens before a subscription. A request that a broker rejects fails at once with the broker's error, such as
 * {@link org.apache.kafka.common.errors.TopicExistsException}. It waits for unreachable brokers up to
 * {@link ClientOptions#deliveryTimeout}. Safe from any thread.
 */
public final class Admin {

    /**
     * A group.
     *
     * @param state as the coordinator calls it: Stable, Empty, ...
     */
    public record Group(String name, String state, List<Member> members) {

        public Group {
            members = List.copyOf(members);
        }
    }

    /**
     * A member of a group.
     *
     * @param instanceId of a static one
     * @param partitions that it has now
     */
    public record Member(
            String id, Optional<String> instanceId, String clientId, String host, Set<TopicPartition> partitions) {

        public Member {
            partitions = Set.copyOf(partitions);
        }
    }

    private final Bridge bridge;
    private final TopicRequests topics;
    private final GroupRequests groups;

    Admin(Bridge bridge, Brokers brokers) {
        this.bridge = bridge;
        this.topics = new TopicRequests(brokers);
        this.groups = new GroupRequests(brokers);
    }

    // Topics

    /** The names of all topics, but for those that brokers have for themselves. */
    public Uni<Set<String>> topics() {
        return bridge.uni(topics::names);
    }

    /** The topic's partitions, with their leaders and replicas. */
    public Uni<TopicDescription> topic(String name) {
        return bridge.uni(() -> topics.describe(name));
    }

    /** Creates a topic with the brokers' default replication factor and settings. */
    public Uni<Void> createTopic(String name, int partitions) {
        return createTopic(name, partitions, -1, Map.of());
    }

    /**
     * Creates a topic.
     *
     * @param replicas of each partition; -1 for the brokers' default
     * @param settings such as {@code retention.ms}
     */
    public Uni<Void> createTopic(String name, int partitions, int replicas, Map<String, String> settings) {
        return bridge.uni(() -> topics.create(name, partitions, replicas, settings));
    }

    public Uni<Void> deleteTopic(String name) {
        return bridge.uni(() -> topics.delete(name));
    }

    /** Adds partitions. Keys may go to other partitions from then on. @param all how many there are afterwards */
    public Uni<Void> addPartitions(String topic, int all) {
        return bridge.uni(() -> topics.addPartitions(topic, all));
    }

    /** Deletes what is older than these offsets. */
    public Uni<Void> deleteRecords(Map<TopicPartition, Long> before) {
        return bridge.uni(() -> topics.deleteRecords(before));
    }

    /** Where a start is in each partition: {@link Start#latest} for the ends. */
    public Uni<Map<TopicPartition, Long>> offsets(String topic, Start start) {
        return bridge.uni(() -> topics.offsets(topic, start));
    }

    // Settings

    /** The topic's effective settings, including defaults. */
    public Uni<Map<String, String>> topicSettings(String topic) {
        return bridge.uni(() -> topics.settings(TopicRequests.TOPIC, topic));
    }

    /** Changes these; others stay. An empty value takes a setting back. */
    public Uni<Void> changeTopicSettings(String topic, Map<String, Optional<String>> changes) {
        return bridge.uni(() -> topics.change(TopicRequests.TOPIC, topic, changes));
    }

    public Uni<Map<String, String>> nodeSettings(int node) {
        return bridge.uni(() -> topics.settings(TopicRequests.NODE, Integer.toString(node)));
    }

    /** As {@link #changeTopicSettings}, for those settings of a node that may change while it runs. */
    public Uni<Void> changeNodeSettings(int node, Map<String, Optional<String>> changes) {
        return bridge.uni(() -> topics.change(TopicRequests.NODE, Integer.toString(node), changes));
    }

    /** The brokers of the cluster that are there now. */
    public Uni<List<Node>> nodes() {
        return bridge.uni(topics::nodes);
    }

    // Groups

    /** The names of all groups. */
    public Uni<Set<String>> groups() {
        return bridge.uni(groups::names);
    }

    public Uni<Group> group(String name) {
        return bridge.uni(() -> groups.describe(name));
    }

    /** With all that it has committed. Fails if it has members. */
    public Uni<Void> deleteGroup(String name) {
        return bridge.uni(() -> groups.delete(name));
    }

    /** Where the group goes on, in each partition in which it has committed. */
    public Uni<Map<TopicPartition, Long>> committed(String group) {
        return bridge.uni(() -> groups.committed(group));
    }

    /** How many offsets lie between what the group has committed and the end, in each partition in which it has. */
    public Uni<Map<TopicPartition, Long>> lag(String group) {
        return bridge.uni(() -> groups.lag(group));
    }

    /** Lets the group go on from elsewhere in a topic. Fails if it has members: to move an open stream is the work of {@link Steering}. */
    public Uni<Void> resetOffsets(String group, String topic, Start start) {
        return bridge.uni(() -> topics.offsets(topic, start).compose(offsets -> groups.reset(group, offsets)));
    }
}
