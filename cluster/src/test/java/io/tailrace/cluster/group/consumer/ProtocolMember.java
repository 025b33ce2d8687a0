// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import io.tailrace.cluster.group.KafkaRequest;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData.TopicPartitions;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** A member that behaves like the Java consumer: it takes assigned partitions, releases revoked ones, and reports them in its next heartbeat. */
final class ProtocolMember {

    static final String GROUP = "g";

    private final GroupBench bench;
    private final String memberId;
    private final @Nullable String instanceId;
    private List<String> topics;
    private @Nullable String regex;
    private int epoch;
    private boolean tellAll = true;
    private final NavigableSet<PartitionId> owned = new TreeSet<>();
    private @Nullable Set<PartitionId> given;

    ProtocolMember(GroupBench bench, String memberId, @Nullable String instanceId, List<String> topics) {
        this.bench = bench;
        this.memberId = memberId;
        this.instanceId = instanceId;
        this.topics = topics;
    }

    ProtocolMember(GroupBench bench, String memberId, String... topics) {
        this(bench, memberId, null, List.of(topics));
    }

    /** Lets each speak in turn until there is nothing more to move. */
    static void settle(ProtocolMember... members) {
        for (int round = 0; round < 8; round++) {
            for (ProtocolMember member : members) {
                member.beatAndReconcile();
            }
        }
    }

    /** A response to a heartbeat; the assignment is null if the response has none. */
    record Response(
            Errors error,
            @Nullable String message,
            int memberEpoch,
            int heartbeatIntervalMs,
            @Nullable Set<PartitionId> assignment) {}

    static KafkaRequest request(
            String memberId,
            int epoch,
            @Nullable String instanceId,
            @Nullable List<String> topics,
            @Nullable String regex,
            @Nullable Set<PartitionId> owned) {
        return request(
                new ConsumerGroupHeartbeatRequestData()
                        .setMemberId(memberId)
                        .setMemberEpoch(epoch)
                        .setInstanceId(instanceId)
                        .setRebalanceTimeoutMs(topics == null ? -1 : 60_000)
                        .setSubscribedTopicNames(topics)
                        .setSubscribedTopicRegex(regex)
                        .setTopicPartitions(owned == null ? null : topicPartitions(owned)),
                topic -> true);
    }

    static KafkaRequest request(ConsumerGroupHeartbeatRequestData heartbeat, Predicate<String> mayDescribe) {
        return new KafkaRequest(
                GROUP,
                heartbeat.setGroupId(GROUP),
                new KafkaRequest.Client("client", "/127.0.0.1", (short) 1, "", mayDescribe));
    }

    private static List<TopicPartitions> topicPartitions(Set<PartitionId> owned) {
        return PartitionId.byTopic(owned).entrySet().stream()
                .map(topic -> new TopicPartitions().setTopicId(topic.getKey()).setPartitions(topic.getValue()))
                .toList();
    }

    void subscribe(List<String> next, @Nullable String nextRegex) {
        topics = next;
        regex = nextRegex;
        tellAll = true;
    }

    KafkaRequest next() {
        boolean all = tellAll || epoch == 0;
        return request(
                memberId,
                epoch,
                instanceId,
                all ? topics : null,
                all ? (regex == null ? "" : regex) : null,
                epoch == 0 ? Set.of() : new TreeSet<>(owned));
    }

    /** Sends a heartbeat and takes the answer in. */
    Response beat() {
        Response response = bench.heartbeat(next());
        if (response.error() == Errors.FENCED_MEMBER_EPOCH || response.error() == Errors.UNKNOWN_MEMBER_ID) {
            abandon();
            return response;
        }
        if (response.error() == Errors.NONE) {
            epoch = response.memberEpoch();
            tellAll = false;
            if (response.assignment() != null) {
                given = response.assignment();
            }
        }
        return response;
    }

    /** Sends a heartbeat and loses the response. The next heartbeat repeats all fields. */
    void beatInTheDark() {
        bench.heartbeat(next());
        tellAll = true;
    }

    /** Gives back and takes over, as the last assignment says. */
    void reconcile() {
        if (given != null) {
            owned.clear();
            owned.addAll(given);
            given = null;
        }
    }

    Response beatAndReconcile() {
        Response response = beat();
        reconcile();
        return response;
    }

    void leave() {
        bench.heartbeat(request(memberId, -1, instanceId, null, null, null));
        abandon();
    }

    void leaveForAWhile() {
        bench.heartbeat(request(memberId, -2, instanceId, null, null, null));
        abandon();
    }

    /** Stops reading; the next heartbeat joins. */
    void abandon() {
        owned.clear();
        given = null;
        epoch = 0;
        tellAll = true;
    }

    String memberId() {
        return memberId;
    }

    int epoch() {
        return epoch;
    }

    List<String> topics() {
        return topics;
    }

    @Nullable
    String regex() {
        return regex;
    }

    NavigableSet<PartitionId> owned() {
        return owned;
    }

    MemberAssignment assignment() {
        return Objects.requireNonNull(bench.group(GROUP).member(memberId)).assignment();
    }
}
