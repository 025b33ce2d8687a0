// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.share;

import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.access.Visitor;
import io.tailrace.gateway.chunk.Credit;
import io.tailrace.gateway.decoding.TopicSchemas;
import io.tailrace.gateway.kafka.KafkaApis;
import io.tailrace.gateway.request.ErrorCode;
import io.tailrace.gateway.session.ShareAnswer;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * A member of a share group that reads one topic for one client. It locks records when it sends them, up to the
 * client's credit. When it ends, its unacknowledged records go to other members. It runs on the event loop of the
 * client's socket.
 */
public final class ShareSubscription {

    private static final short FIND_VERSION = 4;
    private static final short HEARTBEAT_VERSION = 1;
    private static final int LEAVING = -1;
    private static final long RETRY_MS = 200;

    /** Receives records and notices for the client. */
    public interface Outlet {

        void opened();

        /**
         * Sends locked records to the client.
         *
         * @param records the records as JSON, ready to be sent
         */
        void deliver(int partition, int lockMs, String records, long bytes);

        /** Reports that the subscription could not join the group, or has lost its membership. */
        void refused(ErrorCode code, String text);

        /** Whether the socket is full. {@link #goOn} is called when it has room again. */
        boolean isFull();
    }

    /**
     * The parameters of a share subscription.
     *
     * @param topic supplies the current topic; empty if it was deleted
     */
    public record Params(
            Visitor visitor,
            String group,
            String topicName,
            Supplier<Optional<TopicImage>> topic,
            @Nullable TopicSchemas schemas) {

        /** Creates the parameters of a subscription whose records are not decoded with schemas. */
        public Params(Visitor visitor, String group, String topicName, Supplier<Optional<TopicImage>> topic) {
            this(visitor, group, topicName, topic, null);
        }
    }

    private final Vertx vertx;
    private final KafkaApis apis;
    private final Params params;
    private final Credit credit;
    private final Outlet outlet;
    private final String memberId = UUID.randomUUID().toString();

    /** By node, in the order in which they get free credit. */
    private final LinkedHashMap<Integer, ShareLine> lines = new LinkedHashMap<>();

    /** By partition, the line that has delivered last. The locks of an earlier leader have ended. */
    private final Map<Integer, ShareLine> locks = new HashMap<>();

    private Set<Integer> assigned = Set.of();
    private int epoch;
    private boolean opened;
    private boolean closed;
    private long timer = -1;

    public ShareSubscription(Vertx vertx, KafkaApis apis, Params params, Credit credit, Outlet outlet) {
        this.vertx = vertx;
        this.apis = apis;
        this.params = params;
        this.credit = credit;
        this.outlet = outlet;
    }

    public Params params() {
        return params;
    }

    String memberId() {
        return memberId;
    }

    KafkaApis apis() {
        return apis;
    }

    Vertx vertx() {
        return vertx;
    }

    Credit credit() {
        return credit;
    }

    Outlet outlet() {
        return outlet;
    }

    /** Whether the client can take records now: it has credit left, and its socket is not full. */
    boolean canReceive() {
        return !closed && credit.isLeft() && !outlet.isFull();
    }

    public void start() {
        findCoordinator();
    }

    /**
     * Looks up the group's coordinator. In a new cluster, this request also makes the broker create the offsets topic.
     */
    private void findCoordinator() {
        FindCoordinatorRequestData request =
                new FindCoordinatorRequestData().setCoordinatorKeys(List.of(params.group()));
        apis.ask(params.visitor(), FIND_VERSION, request).onComplete(found -> {
            if (!closed) {
                beat();
            }
        });
    }

    public void addCredit(long records, long bytes) {
        credit.add(records, bytes);
        goOn();
    }

    /** Resumes fetching. It is called when the socket is writable again, or the client has granted more credit. */
    public void goOn() {
        List.copyOf(lines.values()).forEach(ShareLine::turn);
    }

    /** Sends a line that has fetched to the back. Otherwise it would take its credit again, and the other nodes would never be read. */
    void passTurn(ShareLine line) {
        lines.putLast(line.node(), line);
        goOn();
    }

    int lineCount() {
        return (int) lines.values().stream().filter(ShareLine::hasPartitions).count();
    }

    boolean hasBusyLine() {
        return lines.values().stream().anyMatch(ShareLine::isBusy);
    }

    /** Leaves the group. The records that the client has not acknowledged become available to other members at once. */
    public void close() {
        if (!closed) {
            closed = true;
            vertx.cancelTimer(timer);
            lines.values().forEach(ShareLine::close);
            if (epoch > 0) {
                // If this request is lost, the session timeout removes the member.
                Future<ShareGroupHeartbeatResponseData> unused = heartbeat(LEAVING);
            }
        }
    }

    void lockedAt(int partition, ShareLine line) {
        locks.put(partition, line);
    }

    /** Acknowledges records of one partition. Completes when that is durable, or fails with an {@code ApiException}. */
    public Future<Void> answer(int partition, List<Long> offsets, ShareAnswer as) {
        return Optional.ofNullable(locks.get(partition))
                .map(line -> line.answer(partition, offsets, as))
                .orElseGet(() -> Future.failedFuture(Errors.INVALID_RECORD_STATE.exception(
                        "nothing of partition " + partition + " is locked here")));
    }

    private Future<ShareGroupHeartbeatResponseData> heartbeat(int withEpoch) {
        ShareGroupHeartbeatRequestData request = new ShareGroupHeartbeatRequestData()
                .setGroupId(params.group())
                .setMemberId(memberId)
                .setMemberEpoch(withEpoch)
                .setSubscribedTopicNames(withEpoch == 0 ? List.of(params.topicName()) : null);
        return apis.ask(params.visitor(), HEARTBEAT_VERSION, request, ShareGroupHeartbeatResponseData.class);
    }

    private void beatIn(long ms) {
        if (!closed) {
            timer = vertx.setTimer(Math.max(1, ms), due -> beat());
        }
    }

    private void beat() {
        heartbeat(epoch).onComplete(done -> {
            if (closed) {
                return;
            }
            if (done.failed()) {
                beatIn(RETRY_MS);
                return;
            }
            ShareGroupHeartbeatResponseData answer = done.result();
            Errors error = Errors.forCode(answer.errorCode());
            switch (error) {
                case NONE -> take(answer);
                case FENCED_MEMBER_EPOCH, UNKNOWN_MEMBER_ID -> {
                    epoch = 0;
                    beatIn(1);
                }
                default -> {
                    if (error.exception() instanceof RetriableException) {
                        timer = vertx.setTimer(RETRY_MS, due -> findCoordinator());
                    } else {
                        refuse(error, answer.errorMessage() == null ? error.message() : answer.errorMessage());
                    }
                }
            }
        });
    }

    private void take(ShareGroupHeartbeatResponseData answer) {
        epoch = answer.memberEpoch();
        if (!opened) {
            opened = true;
            outlet.opened();
        }
        if (answer.assignment() != null) {
            Uuid id = params.topic().get().map(TopicImage::id).orElse(Uuid.ZERO_UUID);
            Set<Integer> next = new TreeSet<>();
            answer.assignment().topicPartitions().stream()
                    .filter(topic -> topic.topicId().equals(id))
                    .forEach(topic -> next.addAll(topic.partitions()));
            assigned = next;
        }
        spread();
        beatIn(answer.heartbeatIntervalMs());
    }

    void refuse(Errors error, String text) {
        if (!closed) {
            close();
            outlet.refused(ErrorCode.of(error), text);
        }
    }

    /**
     * Assigns each partition to the {@link ShareLine} of its leader. It runs after each heartbeat, and when a node
     * reports that it no longer leads.
     */
    void spread() {
        Optional<TopicImage> topic = params.topic().get();
        if (topic.isEmpty()) {
            refuse(Errors.UNKNOWN_TOPIC_OR_PARTITION, "there is no topic " + params.topicName());
            return;
        }
        Map<Integer, Set<Integer>> byLeader = new HashMap<>();
        for (int partition : assigned) {
            List<PartitionImage> partitions = topic.get().partitions();
            int leader =
                    partition < partitions.size() ? partitions.get(partition).leader() : PartitionImage.NO_LEADER;
            if (leader != PartitionImage.NO_LEADER) {
                byLeader.computeIfAbsent(leader, first -> new TreeSet<>()).add(partition);
            }
        }
        byLeader.keySet().forEach(node -> lines.computeIfAbsent(node, first -> new ShareLine(this, node)));
        lines.forEach((node, line) -> line.assign(topic.get().id(), byLeader.getOrDefault(node, Set.of())));
        goOn();
    }

    void spreadLater() {
        vertx.setTimer(RETRY_MS, due -> {
            if (!closed) {
                spread();
            }
        });
    }
}
