// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import static io.tailrace.cluster.group.consumer.ProtocolMember.GROUP;

import io.tailrace.cluster.group.GroupAnswer;
import io.tailrace.cluster.group.KafkaRequest;
import io.tailrace.cluster.group.KafkaResponse;
import io.tailrace.cluster.group.classic.Members;
import io.tailrace.cluster.metadata.TopicImage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData.JoinGroupResponseMember;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** A member that speaks the classic protocol as the Java consumer does with its cooperative assignor, which it runs when it leads. */
final class ClassicConsumer {

    static final int SESSION_MS = 30_000;
    private static final int REBALANCE_MS = 60_000;

    private final GroupBench bench;
    private final String name;
    private final @Nullable String instanceId;
    private final List<String> topics;
    private final CooperativeStickyAssignor assignor = new CooperativeStickyAssignor();
    private final NavigableSet<PartitionId> owned = new TreeSet<>();

    private String memberId = "";
    private int generation = -1;
    private String protocol = "cooperative-sticky";
    private @Nullable ByteBuffer userData;
    private boolean joins = true;
    private long joinTicket = -1;
    private long syncTicket = -1;
    private Map<String, byte[]> assignments = Map.of();

    ClassicConsumer(GroupBench bench, String name, @Nullable String instanceId, String... topics) {
        this.bench = bench;
        this.name = name;
        this.instanceId = instanceId;
        this.topics = List.of(topics);
    }

    /** Uses an assignor of another name, which adds data of its own to each assignment, as that of Kafka Streams does. */
    ClassicConsumer withAssignor(String name, byte... data) {
        protocol = name;
        userData = ByteBuffer.wrap(data);
        return this;
    }

    /** Does the next step: joins, handles responses or sends a heartbeat. Returns the last error code that it received. */
    Errors poll() {
        Errors told = Errors.NONE;
        if (joinTicket < 0 && syncTicket < 0) {
            told = joins ? join() : beat();
        }
        Optional<GroupAnswer> joined = joinTicket < 0 ? Optional.empty() : bench.poll(joinTicket);
        if (joined.isPresent()) {
            told = onJoined((JoinGroupResponseData) ((KafkaResponse) joined.get()).message());
        }
        Optional<GroupAnswer> synced = syncTicket < 0 ? Optional.empty() : bench.poll(syncTicket);
        if (synced.isPresent()) {
            told = onSynced((SyncGroupResponseData) ((KafkaResponse) synced.get()).message());
        }
        return told;
    }

    KafkaRequest joinRequest() {
        List<TopicPartition> named = new ArrayList<>();
        for (PartitionId partition : owned) {
            bench.topics().values().stream()
                    .filter(topic -> topic.id().equals(partition.topicId()))
                    .forEach(topic -> named.add(new TopicPartition(topic.name(), partition.partition())));
        }
        ByteBuffer userData = assignor.subscriptionUserData(Set.copyOf(topics));
        ByteBuffer bytes = ConsumerProtocol.serializeSubscription(
                new Subscription(topics, userData, named, generation, Optional.empty()));
        byte[] metadata = new byte[bytes.remaining()];
        bytes.get(metadata);
        JoinGroupRequestData join = new JoinGroupRequestData()
                .setGroupId(GROUP)
                .setMemberId(memberId)
                .setGroupInstanceId(instanceId)
                .setProtocolType("consumer")
                .setSessionTimeoutMs(SESSION_MS)
                .setRebalanceTimeoutMs(REBALANCE_MS);
        join.protocols().add(new JoinGroupRequestProtocol().setName(protocol).setMetadata(metadata));
        return Members.request(GROUP, join, 9, name);
    }

    private Errors join() {
        joins = false;
        joinTicket = bench.send(joinRequest());
        return Errors.NONE;
    }

    private Errors onJoined(JoinGroupResponseData joined) {
        joinTicket = -1;
        Errors error = Errors.forCode(joined.errorCode());
        if (error == Errors.MEMBER_ID_REQUIRED) {
            memberId = joined.memberId();
            return join();
        }
        if (error != Errors.NONE) {
            return refused(error);
        }
        memberId = joined.memberId();
        generation = joined.generationId();
        assignments =
                memberId.equals(joined.leader()) && !joined.skipAssignment() ? assign(joined.members()) : Map.of();
        syncTicket = bench.send(syncRequest(generation));
        return Errors.NONE;
    }

    KafkaRequest syncRequest(int ofGeneration) {
        SyncGroupRequestData sync = new SyncGroupRequestData()
                .setGroupId(GROUP)
                .setMemberId(memberId)
                .setGroupInstanceId(instanceId)
                .setGenerationId(ofGeneration)
                .setProtocolType("consumer")
                .setProtocolName(protocol)
                .setAssignments(Members.assignments(assignments));
        return Members.request(GROUP, sync, 5, "");
    }

    private Map<String, byte[]> assign(List<JoinGroupResponseMember> members) {
        Map<String, Subscription> subscriptions = new HashMap<>();
        for (JoinGroupResponseMember member : members) {
            Subscription subscription = ConsumerProtocol.deserializeSubscription(ByteBuffer.wrap(member.metadata()));
            subscription.setGroupInstanceId(Optional.ofNullable(member.groupInstanceId()));
            subscriptions.put(member.memberId(), subscription);
        }
        Map<String, byte[]> made = new HashMap<>();
        assignor.assign(cluster(), new ConsumerPartitionAssignor.GroupSubscription(subscriptions))
                .groupAssignment()
                .forEach((member, assignment) -> {
                    ByteBuffer bytes = ConsumerProtocol.serializeAssignment(
                            new ConsumerPartitionAssignor.Assignment(assignment.partitions(), userData));
                    byte[] copy = new byte[bytes.remaining()];
                    bytes.get(copy);
                    made.put(member, copy);
                });
        return made;
    }

    private Cluster cluster() {
        Node node = new Node(1, "localhost", 9092);
        List<PartitionInfo> partitions = new ArrayList<>();
        for (TopicImage topic : bench.topics().values()) {
            topic.partitions()
                    .forEach(partition -> partitions.add(new PartitionInfo(
                            topic.name(), partition.index(), node, new Node[] {node}, new Node[] {node})));
        }
        return new Cluster("cluster", List.of(node), partitions, Set.of(), Set.of());
    }

    private Errors onSynced(SyncGroupResponseData synced) {
        syncTicket = -1;
        if (synced.errorCode() != Errors.NONE.code()) {
            return refused(Errors.forCode(synced.errorCode()));
        }
        Set<PartitionId> given = new TreeSet<>();
        ConsumerProtocol.deserializeAssignment(ByteBuffer.wrap(synced.assignment()))
                .partitions()
                .forEach(partition -> given.add(bench.partition(partition.topic(), partition.partition())));
        // A cooperative member joins again after it has given up partitions.
        joins = !given.containsAll(owned);
        owned.clear();
        owned.addAll(given);
        return Errors.NONE;
    }

    private Errors beat() {
        Errors told = heartbeat(generation);
        return told == Errors.NONE ? told : refused(told);
    }

    /** Sends a heartbeat, and does not act on the response. */
    Errors heartbeat(int ofGeneration) {
        return Errors.forCode(
                bench.call(Members.beat(GROUP, memberId, instanceId, ofGeneration), HeartbeatResponseData.class)
                        .errorCode());
    }

    private Errors refused(Errors error) {
        joins = true;
        switch (error) {
            case REBALANCE_IN_PROGRESS -> {}
            case FENCED_INSTANCE_ID -> {
                lose();
                joins = false;
            }
            case ILLEGAL_GENERATION -> lose();
            case UNKNOWN_MEMBER_ID -> {
                lose();
                memberId = "";
            }
            default -> throw new AssertionError(name + ": " + error);
        }
        return error;
    }

    private void lose() {
        owned.clear();
        generation = -1;
    }

    /** Stops reading, and comes back as a new member. */
    void abandon() {
        lose();
        memberId = "";
        joins = true;
        joinTicket = -1;
        syncTicket = -1;
    }

    void leave() {
        if (!memberId.isEmpty()) {
            MemberIdentity leaver = new MemberIdentity().setMemberId(memberId).setGroupInstanceId(instanceId);
            bench.call(Members.leave(GROUP, leaver), LeaveGroupResponseData.class);
        }
        abandon();
    }

    boolean waits() {
        return joinTicket >= 0 || syncTicket >= 0;
    }

    String memberId() {
        return memberId;
    }

    int generation() {
        return generation;
    }

    NavigableSet<PartitionId> owned() {
        return owned;
    }
}
