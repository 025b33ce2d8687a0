// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.broker.chaos.Operation;
import io.tailrace.broker.chaos.Operation.Outcome;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData.TopicPartitions;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;

/** A member of a consumer group (KIP-848). It reads its partitions from the committed offsets, and commits after each poll. */
final class GroupMember {

    static final String EXPELLED = "expelled members";

    private static final String GROUP = "readers";
    private static final String ACTIVITY = "offset commits";

    private final Workload workload;
    private final Client client;
    private final String memberId;
    private final Map<Integer, PartitionConsumer> consumers = new HashMap<>();
    private List<TopicPartitions> assignment = List.of();
    private int memberEpoch;
    private int span;

    GroupMember(Workload workload, Client client) {
        this.workload = workload;
        this.client = client;
        this.memberId = "member-" + client.id;
        workload.expect(ACTIVITY);
    }

    Future<?> run() {
        return client.repeat(workload::isRunning, () -> heartbeat()
                .compose(isMember -> isMember && !owned().isEmpty()
                        ? consume(new TopicPartition(Plan.EVENTS, client.pick(owned())))
                        : Future.succeededFuture()));
    }

    private List<Integer> owned() {
        return assignment.stream().flatMap(topic -> topic.partitions().stream()).toList();
    }

    private Future<Boolean> heartbeat() {
        ConsumerGroupHeartbeatRequestData request = new ConsumerGroupHeartbeatRequestData()
                .setGroupId(GROUP)
                .setMemberId(memberId)
                .setMemberEpoch(memberEpoch)
                .setRebalanceTimeoutMs(20_000)
                .setSubscribedTopicNames(List.of(Plan.EVENTS))
                .setTopicPartitions(assignment);
        return client.sendToCoordinator(
                        CoordinatorType.GROUP, GROUP, request, 1, ConsumerGroupHeartbeatResponseData::errorCode)
                .map(this::onHeartbeat);
    }

    private boolean onHeartbeat(ConsumerGroupHeartbeatResponseData response) {
        Errors error = Errors.forCode(response.errorCode());
        if (error == Errors.NONE) {
            memberEpoch = response.memberEpoch();
            if (response.assignment() != null) {
                assignment = response.assignment().topicPartitions().stream()
                        .map(it ->
                                new TopicPartitions().setTopicId(it.topicId()).setPartitions(it.partitions()))
                        .toList();
            }
        } else if (error == Errors.FENCED_MEMBER_EPOCH || error == Errors.UNKNOWN_MEMBER_ID) {
            workload.count(EXPELLED);
            memberEpoch = 0;
            assignment = List.of();
        } else if (!Client.isRetriable(error)) {
            workload.scheduler().violation(memberId + " got " + error + ": " + response.errorMessage());
        }
        consumers.keySet().retainAll(owned());
        return error == Errors.NONE;
    }

    private Future<Void> consume(TopicPartition partition) {
        PartitionConsumer consumer = consumers.get(partition.partition());
        if (consumer != null && client.random.nextInt(10) > 0) {
            return consumer.poll().compose(polled -> commit(partition, consumer.position()));
        }
        long beganMs = workload.nowMs();
        return client.committedOffset(GROUP, partition).map(offset -> {
            workload.add(new Operation.Committed(GROUP, partition, offset, beganMs));
            consumers.computeIfAbsent(
                    partition.partition(),
                    first -> new PartitionConsumer(
                            workload, client, partition, Operation.Mode.SUBSCRIBE, ++span, Math.max(0, offset)));
            return null;
        });
    }

    private Future<Void> commit(TopicPartition partition, long offset) {
        OffsetCommitRequestData request = new OffsetCommitRequestData()
                .setGroupId(GROUP)
                .setMemberId(memberId)
                .setGenerationIdOrMemberEpoch(memberEpoch)
                .setTopics(List.of(new OffsetCommitRequestTopic()
                        .setName(partition.topic())
                        .setPartitions(List.of(new OffsetCommitRequestPartition()
                                .setPartitionIndex(partition.partition())
                                .setCommittedOffset(offset)))));
        ToIntFunction<OffsetCommitResponseData> error =
                response -> response.topics().getFirst().partitions().getFirst().errorCode();
        return client.sendToCoordinator(CoordinatorType.GROUP, GROUP, request, 9, error)
                .andThen(response -> {
                    boolean isDone = response.succeeded() && error.applyAsInt(response.result()) == 0;
                    workload.add(new Operation.Commit(
                            client.id,
                            GROUP,
                            partition,
                            offset,
                            workload.nowMs(),
                            isDone ? Outcome.OK : Outcome.UNKNOWN));
                    if (isDone) {
                        workload.onSuccess(ACTIVITY);
                    } else if (response.succeeded()) {
                        checkCommitError(Errors.forCode((short) error.applyAsInt(response.result())));
                    }
                })
                .mapEmpty();
    }

    private void checkCommitError(Errors error) {
        if (!Client.isRetriable(error) && error != Errors.STALE_MEMBER_EPOCH && error != Errors.UNKNOWN_MEMBER_ID) {
            workload.scheduler().violation(memberId + " got " + error + " for a commit");
        }
    }
}
