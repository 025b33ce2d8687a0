// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

import io.tailrace.client.internal.net.Brokers;
import io.tailrace.client.internal.runtime.Retries;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Keeps a member in its share group, and reports its assignment. It runs only on the client's context. */
final class ShareHeartbeat {
    private static final int VERSION = 1;
    private static final int LEAVE_EPOCH = -1;
    private static final long PAUSE_MS = 100;

    private final Vertx vertx;
    private final Brokers brokers;
    private final SharingMember member;
    private final List<String> topics;
    private Map<Uuid, List<Integer>> target = Map.of();
    private int epoch;
    private long timer = -1;
    private boolean hasLeft;

    ShareHeartbeat(Vertx vertx, Brokers brokers, SharingMember member, List<String> topics) {
        this.vertx = vertx;
        this.brokers = brokers;
        this.member = member;
        this.topics = topics;
    }

    boolean hasJoined() {
        return epoch != 0;
    }

    void schedule(long ms) {
        if (!hasLeft) {
            timer = vertx.setTimer(Math.max(1, ms), due -> send(epoch).onComplete(this::responded));
        }
    }

    private Future<ShareGroupHeartbeatResponseData> send(int withEpoch) {
        ShareGroupHeartbeatRequestData request = new ShareGroupHeartbeatRequestData()
                .setGroupId(member.group())
                .setMemberId(member.id())
                .setMemberEpoch(withEpoch)
                .setRackId(withEpoch == 0 ? brokers.rack() : null)
                .setSubscribedTopicNames(withEpoch == 0 ? topics : null);
        return brokers.coordinator(member.group())
                .compose(connection -> connection.<ShareGroupHeartbeatResponseData>ask(request, VERSION))
                .compose(response -> response.errorCode() == Errors.NONE.code()
                        ? Future.succeededFuture(response)
                        : Future.failedFuture(
                                Errors.forCode(response.errorCode()).exception(response.errorMessage())));
    }

    private void responded(AsyncResult<ShareGroupHeartbeatResponseData> done) {
        if (done.succeeded()) {
            ShareGroupHeartbeatResponseData response = done.result();
            epoch = response.memberEpoch();
            if (response.assignment() != null) {
                Map<Uuid, List<Integer>> next = new HashMap<>();
                response.assignment().topicPartitions().forEach(topic -> next.put(topic.topicId(), topic.partitions()));
                target = next;
                resolve(next);
            }
            schedule(response.heartbeatIntervalMs());
            return;
        }
        Errors error = GroupProtocol.memberError(Errors.forException(done.cause()), epoch);
        if (error == Errors.FENCED_MEMBER_EPOCH || error == Errors.UNKNOWN_MEMBER_ID) {
            epoch = 0;
            schedule(1);
        } else if (Retries.isRetriable(done.cause())) {
            brokers.forgetCoordinator(member.group());
            schedule(PAUSE_MS);
        } else {
            member.fail(done.cause());
        }
    }

    /** Looks up the names of the topics. The node that is asked may not know a new one yet. */
    private void resolve(Map<Uuid, List<Integer>> next) {
        brokers.names(next.keySet()).onComplete(named -> {
            if (hasLeft || !next.equals(target)) {
                return;
            }
            if (named.succeeded()) {
                Map<TopicPartition, Uuid> partitions = new HashMap<>();
                named.result().forEach((topic, name) -> next.getOrDefault(topic, List.of())
                        .forEach(partition -> partitions.put(new TopicPartition(name, partition), topic)));
                member.assign(partitions);
            }
            if (named.failed() || named.result().size() < next.size()) {
                vertx.setTimer(PAUSE_MS, due -> resolve(next));
            }
        });
    }

    void stop() {
        hasLeft = true;
        vertx.cancelTimer(timer);
    }

    Future<Void> leave() {
        return hasJoined() ? send(LEAVE_EPOCH).mapEmpty() : Future.succeededFuture();
    }
}
