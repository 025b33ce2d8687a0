// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

import io.tailrace.client.internal.net.Brokers;
import io.tailrace.client.internal.net.Lifecycle;
import io.tailrace.client.internal.runtime.PendingPoll;
import io.tailrace.client.internal.runtime.Retries;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidShareSessionEpochException;
import org.apache.kafka.common.errors.ShareSessionLimitReachedException;
import org.apache.kafka.common.errors.ShareSessionNotFoundException;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One member of a share group (KIP-932). It gets its partitions from the coordinator, and fetches records from their leaders on
 * demand. It runs only on the client's context.
 */
public final class SharingMember implements Lifecycle.Part {

    private static final Logger log = LoggerFactory.getLogger("io.tailrace.client.SharingMember");
    private static final int VERSION = 1;
    private static final int LEAVE_EPOCH = -1;
    private static final long PAUSE_MS = 100;
    private static final Duration LEAVE_TIMEOUT = Duration.ofSeconds(5);

    private final Vertx vertx;
    private final Brokers brokers;
    private final String group;
    private final List<String> topics;
    private final String id = Uuid.randomUuid().toString();
    private final Map<Integer, SharingSession> sessions = new HashMap<>();
    private final Deque<List<SharingSession.Acquired>> arrived = new ArrayDeque<>();
    private final PendingPoll<List<SharingSession.Acquired>> poll = new PendingPoll<>();
    private Map<TopicPartition, Uuid> assigned = Map.of();
    private @Nullable Throwable failure;
    private @Nullable Future<Void> left;
    private int epoch;
    private long timer = -1;
    private boolean isRouting;
    private volatile boolean isEnding;

    public SharingMember(Vertx vertx, Brokers brokers, String group, List<String> topics) {
        this.vertx = vertx;
        this.brokers = brokers;
        this.group = group;
        this.topics = topics;
    }

    String group() {
        return group;
    }

    String id() {
        return id;
    }

    // Membership

    @Override
    public @Nullable String unjoinedGroup() {
        return epoch == 0 ? group : null;
    }

    public void join() {
        topics.forEach(
                topic -> brokers.withRetries(() -> brokers.describe(topic)).onSuccess(found -> {
                    if (found.errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code()) {
                        log.warn("group {} waits for topic {}, which does not exist", group, topic);
                    }
                }));
        scheduleHeartbeat(1);
    }

    private void scheduleHeartbeat(long ms) {
        vertx.cancelTimer(timer);
        timer = vertx.setTimer(ms, due -> sendHeartbeat());
    }

    private Future<ShareGroupHeartbeatResponseData> heartbeat(int withEpoch) {
        ShareGroupHeartbeatRequestData request = new ShareGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId(id)
                .setMemberEpoch(withEpoch)
                .setRackId(withEpoch == 0 ? brokers.rack() : null)
                .setSubscribedTopicNames(withEpoch == 0 ? topics : null);
        return brokers.coordinator(group)
                .compose(connection -> connection.<ShareGroupHeartbeatResponseData>ask(request, VERSION))
                .compose(response -> response.errorCode() == Errors.NONE.code()
                        ? Future.succeededFuture(response)
                        : Future.failedFuture(
                                Errors.forCode(response.errorCode()).exception(response.errorMessage())));
    }

    private void sendHeartbeat() {
        heartbeat(epoch).onComplete(done -> {
            if (left != null) {
                return;
            }
            if (done.succeeded()) {
                ShareGroupHeartbeatResponseData response = done.result();
                epoch = response.memberEpoch();
                if (response.assignment() != null) {
                    Map<Uuid, List<Integer>> next = new HashMap<>();
                    response.assignment()
                            .topicPartitions()
                            .forEach(topic -> next.put(topic.topicId(), topic.partitions()));
                    assign(next);
                }
                scheduleHeartbeat(Math.max(1, response.heartbeatIntervalMs()));
                return;
            }
            switch (GroupProtocol.memberError(Errors.forException(done.cause()), epoch)) {
                case FENCED_MEMBER_EPOCH, UNKNOWN_MEMBER_ID -> {
                    epoch = 0;
                    scheduleHeartbeat(1);
                }
                default -> {
                    if (Retries.isRetriable(done.cause())) {
                        brokers.forgetCoordinator(group);
                        scheduleHeartbeat(PAUSE_MS);
                    } else {
                        fail(done.cause());
                    }
                }
            }
        });
    }

    private void assign(Map<Uuid, List<Integer>> next) {
        brokers.names(next.keySet()).onComplete(named -> {
            if (left != null) {
                return;
            }
            if (named.failed()) {
                vertx.setTimer(PAUSE_MS, due -> assign(next));
                return;
            }
            Map<TopicPartition, Uuid> partitions = new HashMap<>();
            named.result().forEach((topic, name) -> next.getOrDefault(topic, List.of())
                    .forEach(partition -> partitions.put(new TopicPartition(name, partition), topic)));
            assigned = partitions;
            routeToLeaders();
        });
    }

    // Brokers

    /** Assigns each partition to the session with its leader. */
    private void routeToLeaders() {
        if (isRouting || left != null) {
            return;
        }
        isRouting = true;
        Set<String> names = new HashSet<>();
        assigned.keySet().forEach(partition -> names.add(partition.topic()));
        Future.join(names.stream().map(name -> brokers.topic(name, false)).toList())
                .onComplete(known -> {
                    isRouting = false;
                    if (left != null) {
                        return;
                    }
                    Map<Integer, Map<TopicPartition, Uuid>> byLeader = new HashMap<>();
                    boolean isWhole = true;
                    for (Map.Entry<TopicPartition, Uuid> each : assigned.entrySet()) {
                        Integer leader = brokers.leader(each.getKey());
                        if (leader == null || leader < 0) {
                            isWhole = false;
                            brokers.forget(each.getKey().topic());
                        } else {
                            byLeader.computeIfAbsent(leader, first -> new HashMap<>())
                                    .put(each.getKey(), each.getValue());
                        }
                    }
                    byLeader.keySet()
                            .forEach(node -> sessions.computeIfAbsent(
                                    node, first -> new SharingSession(vertx, brokers, this, node)));
                    sessions.forEach((node, session) -> session.want(byLeader.getOrDefault(node, Map.of())));
                    if (!isWhole) {
                        scheduleRouting(PAUSE_MS);
                    }
                });
    }

    private void scheduleRouting(long ms) {
        vertx.setTimer(ms, due -> routeToLeaders());
    }

    /** Looks up the leaders of these partitions again. */
    void moved(Collection<TopicPartition> partitions) {
        partitions.forEach(partition -> brokers.forget(partition.topic()));
        scheduleRouting(PAUSE_MS);
    }

    void lost(SharingSession session, Throwable why) {
        boolean isForgotten = why instanceof ShareSessionNotFoundException
                || why instanceof InvalidShareSessionEpochException
                || why instanceof ShareSessionLimitReachedException;
        if (isForgotten || Retries.isRetriable(why)) {
            moved(assigned.keySet());
        } else {
            fail(why);
        }
    }

    // Records

    /** Returns true if the subscriber waits for records. No records are acquired without demand. */
    boolean wantsRecords() {
        return poll.isWaiting() && !isEnding;
    }

    void arrived(List<SharingSession.Acquired> records) {
        if (isEnding) {
            records.forEach(SharingSession.Acquired::abandon);
        } else if (!poll.complete(records)) {
            arrived.add(records); // keep them for the next demand; another broker has met this one
        }
    }

    /** Returns the next records as soon as there are some, or an empty list when the client closes. */
    public Future<List<SharingSession.Acquired>> next() {
        if (failure != null) {
            return Future.failedFuture(failure);
        }
        if (left != null) {
            return Future.succeededFuture(List.of());
        }
        if (!arrived.isEmpty()) {
            return Future.succeededFuture(arrived.remove());
        }
        Future<List<SharingSession.Acquired>> response = poll.await();
        sessions.values().forEach(SharingSession::scheduleNext);
        return response;
    }

    private void fail(Throwable cause) {
        if (failure == null && left == null) {
            failure = cause;
            poll.fail(cause);
        }
    }

    // Leaving

    /** Waits for the records that the application is processing, and then leaves the group. */
    @Override
    public Future<Void> finish() {
        isEnding = true;
        arrived.forEach(records -> records.forEach(SharingSession.Acquired::abandon));
        arrived.clear();
        // The stream completes last, because its end closes the sessions, and with them the locks of running work.
        return idle().eventually(this::leave).onComplete(gone -> poll.complete(List.of()));
    }

    /** Returns true once the stream must deliver no more records. Thread-safe. */
    public boolean isEnding() {
        return isEnding;
    }

    private Future<Void> idle() {
        if (left != null || sessions.values().stream().allMatch(session -> session.open() == 0)) {
            return Future.succeededFuture();
        }
        Promise<Void> later = Promise.promise();
        vertx.setTimer(PAUSE_MS, due -> idle().onSuccess(later::complete));
        return later.future();
    }

    @Override
    public Future<Void> stop(Throwable cause) {
        fail(cause);
        return leave();
    }

    @Override
    public Future<Void> stopWithVertx(Throwable cause) {
        isEnding = true;
        poll.complete(List.of());
        return leave();
    }

    /** Closes the sessions, which releases all unacknowledged records, and leaves the group. */
    public Future<Void> leave() {
        if (left == null) {
            vertx.cancelTimer(timer);
            isEnding = true;
            List<Future<Void>> closed = new ArrayList<>();
            Promise<Void> gone = Promise.promise();
            left = gone.future();
            sessions.values().forEach(session -> closed.add(session.close()));
            Future<Void> leaveSent = Future.join(closed)
                    .transform(any -> epoch == 0
                            ? Future.succeededFuture()
                            : heartbeat(LEAVE_EPOCH).mapEmpty());
            Retries.within(vertx, LEAVE_TIMEOUT, leaveSent).onComplete(any -> gone.complete());
        }
        return left;
    }
}
