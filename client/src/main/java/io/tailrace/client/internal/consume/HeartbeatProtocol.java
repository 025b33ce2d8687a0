// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

import io.tailrace.client.internal.net.Brokers;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData.TopicPartitions;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The consumer group protocol of KIP-848. The coordinator assigns the partitions, and members report their owned
 * partitions in heartbeats. It runs only on the client's context.
 */
final class HeartbeatProtocol implements GroupProtocol {

    private static final int VERSION = 1;
    private static final int LEAVE_EPOCH = -1;
    private static final int STATIC_LEAVE_EPOCH = -2;
    private static final long PAUSE_MS = 100;
    private static final long LONG_PAUSE_MS = 500;

    private final Vertx vertx;
    private final Brokers brokers;
    private final String group;
    private final @Nullable String instanceId;
    private final Member member;
    private final String id = Uuid.randomUuid().toString();
    private List<String> topics = List.of();
    private Map<Uuid, List<Integer>> target = Map.of();
    private int epoch;
    private long timer = -1;
    private boolean isInFlight;
    private boolean isReported = true;
    private boolean isSubscribed;
    private boolean hasLeft;

    HeartbeatProtocol(Vertx vertx, Brokers brokers, String group, @Nullable String instanceId, Member member) {
        this.vertx = vertx;
        this.brokers = brokers;
        this.group = group;
        this.instanceId = instanceId;
        this.member = member;
    }

    @Override
    public MemberHandle handle() {
        return new MemberHandle(id, epoch, instanceId, true);
    }

    @Override
    public void subscribe(Collection<String> wanted) {
        topics = List.copyOf(wanted);
        isSubscribed = false;
        scheduleHeartbeat(1);
    }

    @Override
    public void moved(boolean hasRevoked) {
        isReported = false;
        scheduleHeartbeat(1);
    }

    @Override
    public Future<Void> leave() {
        hasLeft = true;
        vertx.cancelTimer(timer);
        return ask(request().setMemberEpoch(instanceId == null ? LEAVE_EPOCH : STATIC_LEAVE_EPOCH))
                .mapEmpty();
    }

    private void scheduleHeartbeat(long ms) {
        if (!hasLeft && !isInFlight) {
            vertx.cancelTimer(timer);
            timer = vertx.setTimer(ms, due -> heartbeat());
        }
    }

    private ConsumerGroupHeartbeatRequestData request() {
        return new ConsumerGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId(id)
                .setInstanceId(instanceId)
                .setMemberEpoch(epoch);
    }

    private Future<ConsumerGroupHeartbeatResponseData> ask(ConsumerGroupHeartbeatRequestData request) {
        return brokers.coordinator(group)
                .compose(connection -> connection.<ConsumerGroupHeartbeatResponseData>ask(request, VERSION));
    }

    private void heartbeat() {
        ConsumerGroupHeartbeatRequestData request = request();
        if (epoch == 0) {
            request.setRebalanceTimeoutMs(member.rebalanceTimeoutMs())
                    .setRackId(brokers.rack())
                    .setSubscribedTopicNames(topics)
                    .setTopicPartitions(List.of());
        } else {
            if (!isReported) {
                request.setTopicPartitions(reported());
            }
            if (!isSubscribed) {
                request.setSubscribedTopicNames(topics);
            }
        }
        isReported = true;
        isSubscribed = true;
        isInFlight = true;
        long sentMs = SteadyClock.nowMs();
        ask(request).onComplete(done -> {
            isInFlight = false;
            if (hasLeft) {
                return;
            }
            if (done.succeeded()) {
                take(done.result(), sentMs);
            } else if (member.shouldRetry(done.cause())) {
                retry();
            }
        });
    }

    private List<TopicPartitions> reported() {
        Map<Uuid, TopicPartitions> byId = new HashMap<>();
        member.owned().forEach((partition, topic) -> byId.computeIfAbsent(
                        topic, first -> new TopicPartitions().setTopicId(first))
                .partitions()
                .add(partition.partition()));
        return List.copyOf(byId.values());
    }

    private void take(ConsumerGroupHeartbeatResponseData response, long sentMs) {
        Errors error = GroupProtocol.memberError(Errors.forCode(response.errorCode()), epoch);
        switch (error) {
            case NONE -> {
                member.joined();
                member.confirmed(sentMs, response.heartbeatIntervalMs());
                epoch = response.memberEpoch();
                if (response.assignment() != null) {
                    Map<Uuid, List<Integer>> assigned = new HashMap<>();
                    response.assignment()
                            .topicPartitions()
                            .forEach(topic -> assigned.put(topic.topicId(), topic.partitions()));
                    target = assigned;
                    name(assigned);
                }
                scheduleHeartbeat(isReported && isSubscribed ? Math.max(1, response.heartbeatIntervalMs()) : 1);
            }
            case FENCED_MEMBER_EPOCH, UNKNOWN_MEMBER_ID -> {
                target = new HashMap<>();
                epoch = 0;
                member.lose(error.message());
                scheduleHeartbeat(1);
            }
            default -> {
                if (member.shouldRetry(error.exception(response.errorMessage()))) {
                    brokers.forgetCoordinator(group);
                    retry();
                }
            }
        }
    }

    private void retry() {
        isReported = false;
        isSubscribed = false;
        scheduleHeartbeat(PAUSE_MS);
    }

    /** Resolves the topic ids of an assignment to names, and passes it to the member. */
    private void name(Map<Uuid, List<Integer>> assigned) {
        brokers.names(assigned.keySet()).onComplete(named -> {
            if (hasLeft || target != assigned) {
                return;
            }
            if (named.succeeded()) {
                Map<TopicPartition, Uuid> wanted = new HashMap<>();
                named.result().forEach((topic, name) -> assigned.getOrDefault(topic, List.of())
                        .forEach(partition -> wanted.put(new TopicPartition(name, partition), topic)));
                member.assign(wanted);
            }
            if (named.failed()
                    ? member.shouldRetry(named.cause())
                    : named.result().size() < assigned.size()) {
                // Retry, because a topic was deleted or the metadata does not have it yet.
                vertx.setTimer(LONG_PAUSE_MS, due -> name(assigned));
            }
        });
    }
}
