// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

import io.tailrace.client.internal.net.Brokers;
import io.tailrace.client.internal.net.Connections.Use;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The classic group protocol, the only one before Kafka 4.0. After every change all members rejoin, and one of them assigns the
 * partitions. If all members support it, each keeps working on its partitions meanwhile (KIP-429). Otherwise this member first
 * releases all of them, like the others. It runs only on the client's context.
 */
final class JoinProtocol implements GroupProtocol {

    private static final int JOIN_VERSION = 9;
    private static final int SYNC_VERSION = 5;
    private static final int HEARTBEAT_VERSION = 4;
    private static final int LEAVE_VERSION = 5;
    private static final int SESSION_TIMEOUT_MS = 45_000;

    /**
     * The timeout of JoinGroup. The coordinator waits for all members, which takes up to five minutes with the defaults
     * of Kafka's consumers.
     */
    private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(5).plusSeconds(5);

    private static final long HEARTBEAT_MS = 3_000;
    private static final long PAUSE_MS = 100;

    /** The leader checks for new partitions once in this many heartbeats. */
    private static final int HEARTBEATS_PER_METADATA_CHECK = 3;

    private static final String PROTOCOL_TYPE = "consumer";
    private static final int NONE = -1;

    private final Vertx vertx;
    private final Brokers brokers;
    private final String group;
    private final @Nullable String instanceId;
    private final Member member;

    /** A separate connection, because the response to JoinGroup waits for all other members. */
    private final Use joins = new Use("group");

    private Set<String> topics = Set.of();
    private String memberId = "";
    private int generation = NONE;

    /** The subscribed topics and their partition counts at the time of an assignment. */
    private record AssignmentBasis(Set<String> topics, Map<String, Integer> partitions) {}

    /** The topics and partition counts of the current assignment; null unless this member is the group's leader. */
    private @Nullable AssignmentBasis basis;

    /**
     * True if some member lacks cooperative rebalancing, so that all members revoke their partitions before they join.
     */
    private boolean isEager;

    private boolean isJoining;
    private boolean joinsAgain;
    private int heartbeats;
    private long timer = -1;
    private boolean hasLeft;

    JoinProtocol(Vertx vertx, Brokers brokers, String group, @Nullable String instanceId, Member member) {
        this.vertx = vertx;
        this.brokers = brokers;
        this.group = group;
        this.instanceId = instanceId;
        this.member = member;
    }

    @Override
    public MemberHandle handle() {
        return new MemberHandle(memberId, generation, instanceId, false);
    }

    @Override
    public void subscribe(Collection<String> wanted) {
        topics = Set.copyOf(wanted);
        join();
    }

    /** Rejoins after a cooperative revocation, because only the next rebalance assigns the revoked partitions. */
    @Override
    public void moved(boolean hasRevoked) {
        if (hasRevoked && !isEager) {
            join();
        }
    }

    @Override
    public Future<Void> leave() {
        hasLeft = true;
        vertx.cancelTimer(timer);
        Future<Void> leaveSent = instanceId != null || memberId.isEmpty()
                ? Future.succeededFuture()
                : brokers.coordinator(group)
                        .compose(connection -> connection.<LeaveGroupResponseData>ask(
                                new LeaveGroupRequestData()
                                        .setGroupId(group)
                                        .setMembers(List.of(new MemberIdentity().setMemberId(memberId))),
                                LEAVE_VERSION))
                        .mapEmpty();
        return leaveSent.onComplete(done -> brokers.release(joins));
    }

    // Joining

    private void join() {
        if (hasLeft) {
            return;
        }
        if (isJoining) {
            joinsAgain = true;
            return;
        }
        isJoining = true;
        joinsAgain = false;
        vertx.cancelTimer(timer);
        Future<Void> ready = isEager ? member.revokeAll() : Future.succeededFuture();
        ready.compose(free -> brokers.coordinator(group, joins))
                .compose(connection -> connection.<JoinGroupResponseData>ask(request(), JOIN_VERSION, JOIN_TIMEOUT))
                .compose(response -> response.errorCode() == Errors.NONE.code()
                        ? sync(response)
                        : Future.failedFuture(new Refusal(response.errorCode(), response.memberId())))
                .onComplete(done -> {
                    isJoining = false;
                    if (hasLeft) {
                        return;
                    }
                    if (done.succeeded()) {
                        if (joinsAgain) {
                            join();
                        } else {
                            scheduleHeartbeat(HEARTBEAT_MS);
                        }
                    } else if (done.cause() instanceof Refusal refusal) {
                        refused(refusal);
                    } else if (member.shouldRetry(done.cause())) {
                        joinIn(PAUSE_MS);
                    }
                });
    }

    private JoinGroupRequestData request() {
        JoinGroupRequestData request = new JoinGroupRequestData()
                .setGroupId(group)
                .setMemberId(memberId)
                .setGroupInstanceId(instanceId)
                .setSessionTimeoutMs(SESSION_TIMEOUT_MS)
                .setRebalanceTimeoutMs(member.rebalanceTimeoutMs())
                .setProtocolType(PROTOCOL_TYPE);
        byte[] subscription =
                GroupAssignment.subscription(topics, member.owned().keySet(), generation, brokers.rack());
        for (String assignor : isEager
                ? List.of(GroupAssignment.RANGE, GroupAssignment.COOPERATIVE)
                : List.of(GroupAssignment.COOPERATIVE)) {
            request.protocols()
                    .add(new JoinGroupRequestProtocol().setName(assignor).setMetadata(subscription));
        }
        return request;
    }

    private Future<Void> sync(JoinGroupResponseData joined) {
        memberId = joined.memberId();
        generation = joined.generationId();
        member.joined();
        member.confirmed(SteadyClock.nowMs(), HEARTBEAT_MS);
        boolean isLeader = joined.leader().equals(memberId);
        Future<List<SyncGroupRequestAssignment>> shares = isLeader ? share(joined) : Future.succeededFuture(List.of());
        if (!isLeader) {
            basis = null;
        }
        return shares.compose(all -> brokers.coordinator(group, joins)
                        .compose(connection -> connection.<SyncGroupResponseData>ask(
                                new SyncGroupRequestData()
                                        .setGroupId(group)
                                        .setMemberId(memberId)
                                        .setGroupInstanceId(instanceId)
                                        .setGenerationId(generation)
                                        .setProtocolType(PROTOCOL_TYPE)
                                        .setProtocolName(joined.protocolName())
                                        .setAssignments(all),
                                SYNC_VERSION)))
                .compose(response -> {
                    if (response.errorCode() != Errors.NONE.code()) {
                        return Future.failedFuture(new Refusal(response.errorCode(), memberId));
                    }
                    Map<TopicPartition, Uuid> wanted = new HashMap<>();
                    GroupAssignment.partitions(response.assignment())
                            .forEach(partition -> wanted.put(partition, Uuid.ZERO_UUID));
                    member.assign(wanted);
                    return Future.succeededFuture();
                });
    }

    private Future<List<SyncGroupRequestAssignment>> share(JoinGroupResponseData joined) {
        Set<String> all = GroupAssignment.topics(joined.members());
        Future<Map<String, Integer>> counted =
                all.isEmpty() ? Future.succeededFuture(Map.of()) : brokers.partitions(all);
        return counted.map(partitions -> {
            basis = new AssignmentBasis(all, partitions);
            return joined.skipAssignment()
                    ? List.of()
                    : GroupAssignment.share(joined.protocolName(), joined.members(), partitions);
        });
    }

    /** An error code in a response of the coordinator. */
    private static final class Refusal extends RuntimeException {

        private static final long serialVersionUID = 1L;
        private final Errors error;
        private final String memberId;

        Refusal(short code, String memberId) {
            super(Errors.forCode(code).message(), null, false, false);
            this.error = Errors.forCode(code);
            this.memberId = memberId;
        }
    }

    private void refused(Refusal refusal) {
        switch (refusal.error) {
            case MEMBER_ID_REQUIRED -> {
                memberId = refusal.memberId;
                join();
            }
            case REBALANCE_IN_PROGRESS -> join();
            case UNKNOWN_MEMBER_ID, ILLEGAL_GENERATION -> rejoinAsNew(refusal.error);
            case INCONSISTENT_GROUP_PROTOCOL -> {
                if (isEager) {
                    member.shouldRetry(refusal.error.exception("the members of group " + group
                            + " use a partition assignor that this client does not support"));
                } else {
                    isEager = true;
                    join();
                }
            }
            default -> {
                brokers.forgetCoordinator(group);
                if (member.shouldRetry(refusal.error.exception())) {
                    joinIn(PAUSE_MS);
                }
            }
        }
    }

    private void rejoinAsNew(Errors why) {
        if (why == Errors.UNKNOWN_MEMBER_ID) {
            memberId = "";
        }
        generation = NONE;
        member.lose(why.message());
        joinIn(1);
    }

    private void joinIn(long ms) {
        vertx.cancelTimer(timer);
        timer = vertx.setTimer(ms, due -> join());
    }

    // Heartbeats

    private void scheduleHeartbeat(long ms) {
        vertx.cancelTimer(timer);
        timer = vertx.setTimer(ms, due -> heartbeat());
    }

    private void heartbeat() {
        int mine = generation;
        long sentMs = SteadyClock.nowMs();
        brokers.coordinator(group)
                .compose(connection -> connection.<HeartbeatResponseData>ask(
                        new HeartbeatRequestData()
                                .setGroupId(group)
                                .setMemberId(memberId)
                                .setGroupInstanceId(instanceId)
                                .setGenerationId(mine),
                        HEARTBEAT_VERSION))
                .onComplete(done -> {
                    if (hasLeft || isJoining || mine != generation) {
                        return;
                    }
                    if (done.failed()) {
                        if (member.shouldRetry(done.cause())) {
                            scheduleHeartbeat(PAUSE_MS);
                        }
                        return;
                    }
                    Errors error = Errors.forCode(done.result().errorCode());
                    switch (error) {
                        case NONE -> {
                            member.confirmed(sentMs, HEARTBEAT_MS);
                            scheduleHeartbeat(HEARTBEAT_MS);
                            checkPartitions();
                        }
                        case REBALANCE_IN_PROGRESS -> join();
                        case UNKNOWN_MEMBER_ID, ILLEGAL_GENERATION -> rejoinAsNew(error);
                        default -> {
                            brokers.forgetCoordinator(group);
                            if (member.shouldRetry(error.exception())) {
                                scheduleHeartbeat(PAUSE_MS);
                            }
                        }
                    }
                });
    }

    /** Rejoins if the partition counts have changed, so that the group assigns the new partitions. */
    private void checkPartitions() {
        AssignmentBasis before = basis;
        if (before != null && !before.topics().isEmpty() && ++heartbeats % HEARTBEATS_PER_METADATA_CHECK == 0) {
            brokers.partitions(before.topics()).onSuccess(now -> {
                if (before.equals(basis) && !before.partitions().equals(now)) {
                    join();
                }
            });
        }
    }
}
