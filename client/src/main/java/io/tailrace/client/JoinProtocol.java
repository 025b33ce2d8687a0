// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.tailrace.client.Connections.Use;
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
    private static final int REBALANCE_TIMEOUT_MS = 60_000;

    /**
     * The timeout of JoinGroup. The coordinator waits for all members, which takes up to five minutes with the defaults
     * of Kafka's consumers.
     */
    private static final Duration JOIN = Duration.ofMinutes(5).plusSeconds(5);

    private static final long HEARTBEAT_MS = 3_000;
    private static final long PAUSE_MS = 100;

    /** The leader checks for new partitions once in this many heartbeats. */
    private static final int BEATS_TO_LOOK = 3;

    private static final String CONSUMERS = "consumer";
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

    /** The topics of all members and their partition counts, on which an assignment was based. */
    private record Shared(Set<String> topics, Map<String, Integer> partitions) {}

    /** The basis of the current assignment; null unless this member is the leader. */
    private @Nullable Shared shared;

    /**
     * True if some member lacks cooperative rebalancing, so that all members revoke their partitions before they join.
     */
    private boolean isEager;

    private boolean isJoining;
    private boolean joinsAgain;
    private int beats;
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
    public Seat seat() {
        return new Seat(memberId, generation, instanceId, false);
    }

    @Override
    public void subscribe(Collection<String> wanted) {
        topics = Set.copyOf(wanted);
        join();
    }

    /** Rejoins after a cooperative revocation, because only the next rebalance assigns the revoked partitions. */
    @Override
    public void moved(boolean hasGivenBack) {
        if (hasGivenBack && !isEager) {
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
        Future<Void> ready = isEager ? member.giveBackAll() : Future.succeededFuture();
        ready.compose(free -> brokers.coordinator(group, joins))
                .compose(connection -> connection.<JoinGroupResponseData>ask(request(), JOIN_VERSION, JOIN))
                .compose(answer -> answer.errorCode() == Errors.NONE.code()
                        ? sync(answer)
                        : Future.failedFuture(new Refusal(answer.errorCode(), answer.memberId())))
                .onComplete(done -> {
                    isJoining = false;
                    if (hasLeft) {
                        return;
                    }
                    if (done.succeeded()) {
                        if (joinsAgain) {
                            join();
                        } else {
                            beatIn(HEARTBEAT_MS);
                        }
                    } else if (done.cause() instanceof Refusal refusal) {
                        refused(refusal);
                    } else if (member.canPass(done.cause())) {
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
                .setRebalanceTimeoutMs(REBALANCE_TIMEOUT_MS)
                .setProtocolType(CONSUMERS);
        byte[] wish = GroupAssignment.subscription(topics, member.owned().keySet(), generation);
        for (String assignor : isEager
                ? List.of(GroupAssignment.RANGE, GroupAssignment.COOPERATIVE)
                : List.of(GroupAssignment.COOPERATIVE)) {
            request.protocols()
                    .add(new JoinGroupRequestProtocol().setName(assignor).setMetadata(wish));
        }
        return request;
    }

    private Future<Void> sync(JoinGroupResponseData joined) {
        memberId = joined.memberId();
        generation = joined.generationId();
        member.joined();
        boolean isLeader = joined.leader().equals(memberId);
        Future<List<SyncGroupRequestAssignment>> shares = isLeader ? share(joined) : Future.succeededFuture(List.of());
        if (!isLeader) {
            shared = null;
        }
        return shares.compose(all -> brokers.coordinator(group, joins)
                        .compose(connection -> connection.<SyncGroupResponseData>ask(
                                new SyncGroupRequestData()
                                        .setGroupId(group)
                                        .setMemberId(memberId)
                                        .setGroupInstanceId(instanceId)
                                        .setGenerationId(generation)
                                        .setProtocolType(CONSUMERS)
                                        .setProtocolName(joined.protocolName())
                                        .setAssignments(all),
                                SYNC_VERSION)))
                .compose(answer -> {
                    if (answer.errorCode() != Errors.NONE.code()) {
                        return Future.failedFuture(new Refusal(answer.errorCode(), memberId));
                    }
                    Map<TopicPartition, Uuid> wanted = new HashMap<>();
                    GroupAssignment.partitions(answer.assignment())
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
            shared = new Shared(all, partitions);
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
            case UNKNOWN_MEMBER_ID, ILLEGAL_GENERATION -> startAnew(refusal.error);
            case INCONSISTENT_GROUP_PROTOCOL -> {
                if (isEager) {
                    member.canPass(refusal.error.exception("the members of group " + group
                            + " share out partitions in a way that this client does not" + " know"));
                } else {
                    isEager = true;
                    join();
                }
            }
            default -> {
                brokers.forgetCoordinator(group);
                if (member.canPass(refusal.error.exception())) {
                    joinIn(PAUSE_MS);
                }
            }
        }
    }

    private void startAnew(Errors why) {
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

    private void beatIn(long ms) {
        vertx.cancelTimer(timer);
        timer = vertx.setTimer(ms, due -> beat());
    }

    private void beat() {
        int mine = generation;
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
                        if (member.canPass(done.cause())) {
                            beatIn(PAUSE_MS);
                        }
                        return;
                    }
                    Errors error = Errors.forCode(done.result().errorCode());
                    switch (error) {
                        case NONE -> {
                            beatIn(HEARTBEAT_MS);
                            look();
                        }
                        case REBALANCE_IN_PROGRESS -> join();
                        case UNKNOWN_MEMBER_ID, ILLEGAL_GENERATION -> startAnew(error);
                        default -> {
                            brokers.forgetCoordinator(group);
                            if (member.canPass(error.exception())) {
                                beatIn(PAUSE_MS);
                            }
                        }
                    }
                });
    }

    /** Rejoins if the partition counts have changed, so that the group assigns the new partitions. */
    private void look() {
        Shared before = shared;
        if (before != null && !before.topics().isEmpty() && ++beats % BEATS_TO_LOOK == 0) {
            brokers.partitions(before.topics()).onSuccess(now -> {
                if (before.equals(shared) && !before.partitions().equals(now)) {
                    join();
                }
            });
        }
    }
}
