// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.internal.admin.GroupRequests;
import io.tailrace.client.internal.admin.TopicRequests;
import io.tailrace.client.internal.net.Brokers;
import io.tailrace.client.internal.net.Operation;
import io.tailrace.client.internal.net.Operations;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;

/**
 * Manages topics, settings, groups and offsets, on the client's existing connections.
 *
 * <pre>{@code
 * client.admin().createTopic("orders", 12)
 *         .chain(() -> client.admin().lag("workers"))
 *         .subscribe().with(lag -> log.info("records to go: {}", lag));
 * }</pre>
 *
 * <p>Each method sends its request when the result is subscribed. If a broker rejects it, the result fails at once with
 * the broker's error, such as {@link org.apache.kafka.common.errors.TopicExistsException}. Unreachable brokers are
 * retried until {@link ClientOptions#deliveryTimeout}. Thread-safe.
 */
public final class Admin {

    /**
     * The description of a group.
     *
     * @param state the state that the coordinator reports, such as {@code Stable} or {@code Empty}
     */
    public record Group(String name, String state, List<Member> members) {

        public Group {
            members = List.copyOf(members);
        }
    }

    /**
     * A member of a group.
     *
     * @param instanceId present for a static member
     * @param partitions the member's current assignment
     */
    public record Member(
            String id, Optional<String> instanceId, String clientId, String host, Set<TopicPartition> partitions) {

        public Member {
            partitions = Set.copyOf(partitions);
        }
    }

    /** The requests of one operation. */
    private record Requests(Brokers brokers, Operation operation) {

        TopicRequests topics() {
            return new TopicRequests(brokers, operation);
        }

        GroupRequests groups() {
            return new GroupRequests(brokers, operation);
        }
    }

    private final Operations operations;
    private final Brokers brokers;

    Admin(Operations operations, Brokers brokers) {
        this.operations = operations;
        this.brokers = brokers;
    }

    private <T> Uni<T> read(Function<Requests, Future<T>> work) {
        return operations.read(operation -> work.apply(new Requests(brokers, operation)));
    }

    private <T> Uni<T> write(String name, Function<Requests, Future<T>> work) {
        return operations.write(name, operation -> work.apply(new Requests(brokers, operation)));
    }

    // Topics

    /** Returns the names of all topics except internal ones. */
    public Uni<Set<String>> topics() {
        return read(it -> it.topics().names());
    }

    /** Returns the topic's partitions, with their leaders and replicas. */
    public Uni<TopicDescription> topic(String name) {
        return read(it -> it.topics().describe(name));
    }

    /** Creates a topic with the brokers' default replication factor and settings. */
    public Uni<Void> createTopic(String name, int partitions) {
        return createTopic(name, partitions, -1, Map.of());
    }

    /**
     * Creates a topic.
     *
     * @param replicas the replication factor, or -1 for the brokers' default
     * @param settings topic settings, such as {@code retention.ms}
     */
    public Uni<Void> createTopic(String name, int partitions, int replicas, Map<String, String> settings) {
        return write("Admin.createTopic", it -> it.topics().create(name, partitions, replicas, settings));
    }

    public Uni<Void> deleteTopic(String name) {
        return write("Admin.deleteTopic", it -> it.topics().delete(name));
    }

    /**
     * Adds partitions to a topic. This can change the partition of a key.
     *
     * @param all the total number of partitions afterwards
     */
    public Uni<Void> addPartitions(String topic, int all) {
        return write("Admin.addPartitions", it -> it.topics().addPartitions(topic, all));
    }

    /** Deletes the records before the given offset of each partition. */
    public Uni<Void> deleteRecords(Map<TopicPartition, Long> before) {
        return write("Admin.deleteRecords", it -> it.topics().deleteRecords(before));
    }

    /** Returns the offset of a start position in each partition. Pass {@link Start#latest} for the end offsets. */
    public Uni<Map<TopicPartition, Long>> offsets(String topic, Start start) {
        return read(it -> it.topics().offsets(topic, start));
    }

    // Settings

    /** Returns the topic's effective settings, including defaults. */
    public Uni<Map<String, String>> topicSettings(String topic) {
        return read(it -> it.topics().settings(TopicRequests.TOPIC, topic));
    }

    /** Changes the given settings and keeps all others. An empty value resets a setting to its default. */
    public Uni<Void> changeTopicSettings(String topic, Map<String, Optional<String>> changes) {
        return write("Admin.changeTopicSettings", it -> it.topics().change(TopicRequests.TOPIC, topic, changes));
    }

    public Uni<Map<String, String>> nodeSettings(int node) {
        return read(it -> it.topics().settings(TopicRequests.NODE, Integer.toString(node)));
    }

    /** Like {@link #changeTopicSettings}, for the dynamic settings of a node. */
    public Uni<Void> changeNodeSettings(int node, Map<String, Optional<String>> changes) {
        return write("Admin.changeNodeSettings", it -> it.topics()
                .change(TopicRequests.NODE, Integer.toString(node), changes));
    }

    /** Returns the live brokers of the cluster. */
    public Uni<List<Node>> nodes() {
        return read(it -> it.topics().nodes());
    }

    // Groups

    /** Returns the names of all groups. */
    public Uni<Set<String>> groups() {
        return read(it -> it.groups().names());
    }

    public Uni<Group> group(String name) {
        return read(it -> it.groups().describe(name).map(Admin::group));
    }

    private static Group group(GroupRequests.Group found) {
        List<Member> members = found.members().stream()
                .map(it -> new Member(it.id(), it.instanceId(), it.clientId(), it.host(), it.partitions()))
                .toList();
        return new Group(found.name(), found.state(), members);
    }

    /** Deletes a group and its committed offsets. Fails if the group has members. */
    public Uni<Void> deleteGroup(String name) {
        return write("Admin.deleteGroup", it -> it.groups().delete(name));
    }

    /** Returns the group's committed offsets. */
    public Uni<Map<TopicPartition, Long>> committed(String group) {
        return read(it -> it.groups().committed(group));
    }

    /** Gives a share group its settings. A member does that itself, if it has the right to. */
    public Uni<Void> configure(ShareGroup group) {
        return write(
                "Admin.configure",
                it -> group.requests(brokers, it.operation()).configure(false).mapEmpty());
    }

    /** Returns the group's effective settings, including defaults. */
    public Uni<Map<String, String>> groupSettings(String group) {
        return read(it -> it.topics().settings(TopicRequests.GROUP, group));
    }

    /** Returns the unfinished records in each partition of a share group's topics, also before its first member starts. */
    public Uni<Map<TopicPartition, Long>> lag(ShareGroup group) {
        return read(it -> group.requests(brokers, it.operation())
                .lag(group.membership().settings().topics()));
    }

    /**
     * Returns the end offset minus the committed offset, for each partition in which the group has committed. For a share
     * group, it returns the unfinished records in each partition that the group has read.
     */
    public Uni<Map<TopicPartition, Long>> lag(String group) {
        return read(it -> it.groups().lag(group));
    }

    /**
     * Counts the record at which a group is stuck as finished. Unlike {@link #resetOffsets}, it does not repeat the
     * finished records after it. It does nothing if the group is past the record, and fails if the group has members.
     *
     * @param offset the group's first unfinished record, as {@link TailraceClient#health} and the log name it
     */
    public Uni<Void> skipRecord(String group, TopicPartition partition, long offset) {
        return write("Admin.skipRecord", it -> it.groups().skip(group, partition, offset));
    }

    /**
     * Sets the group's offsets in a topic. Fails if the group has members; use {@link Steering} to seek in an open
     * stream.
     */
    public Uni<Void> resetOffsets(String group, String topic, Start start) {
        return write(
                "Admin.resetOffsets", it -> it.topics().offsets(topic, start).compose(offsets -> it.groups()
                        .reset(group, offsets)));
    }
}
