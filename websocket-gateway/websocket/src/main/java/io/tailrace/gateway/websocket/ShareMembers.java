// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.websocket;

import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.access.Visitor;
import io.tailrace.gateway.chunk.Credit;
import io.tailrace.gateway.decoding.TopicSchemas;
import io.tailrace.gateway.frames.FrameWriter;
import io.tailrace.gateway.login.TokenPolicy;
import io.tailrace.gateway.loop.LoopDependencies;
import io.tailrace.gateway.loop.TopicFinder;
import io.tailrace.gateway.memory.GatewayMemory;
import io.tailrace.gateway.memory.GatewayMemory.Reservation;
import io.tailrace.gateway.memory.GatewayMemory.Use;
import io.tailrace.gateway.presence.Connection;
import io.tailrace.gateway.request.ErrorCode;
import io.tailrace.gateway.request.Filter;
import io.tailrace.gateway.session.ClientFrame;
import io.tailrace.gateway.session.ServerFrame;
import io.tailrace.gateway.share.ShareSubscription;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The share group subscriptions of one WebSocket, by subscription id. */
final class ShareMembers {

    /** The estimated heap of a member, beyond that of a plain subscription. */
    private static final int MEMBER_BYTES = 2_500;

    private final LoopDependencies shared;
    private final FrameWriter writer;
    private final Consumer<ServerFrame> answer;
    private final Map<Long, ShareSubscription> members = new HashMap<>(2);
    private final Map<Long, Reservation> reservations = new HashMap<>(2);

    /**
     * Starts without any subscriptions.
     *
     * @param answer sends responses and errors, which are not subject to the client's credit
     */
    ShareMembers(LoopDependencies shared, FrameWriter writer, Consumer<ServerFrame> answer) {
        this.shared = shared;
        this.writer = writer;
        this.answer = answer;
    }

    int count() {
        return members.size();
    }

    Stream<Connection.Subscription> describe() {
        return members.values().stream()
                .map(it -> new Connection.Subscription(it.params().topicName(), "share", Filter.ALL));
    }

    boolean has(long id) {
        return members.containsKey(id);
    }

    void join(ClientFrame.Share frame, Visitor visitor) {
        TopicFinder.Found found = shared.topics().find(frame.topic(), visitor, AclOperation.READ);
        if (found.topic() == null) {
            answer.accept(new ServerFrame.Failed(
                    OptionalLong.of(frame.id()), OptionalLong.empty(), found.error(), found.text(frame.topic())));
            return;
        }
        Optional<String> refusal = TokenPolicy.refusalToJoin(visitor, frame.group(), frame.topic());
        if (refusal.isPresent()) {
            refuse(frame.id(), refusal.get());
            return;
        }
        long bytes = MEMBER_BYTES
                + GatewayMemory.subscriptionBytes(found.topic().partitions().size());
        Reservation memory = shared.loop().memory().tryReserve(Use.SUBSCRIPTIONS, visitor.share(), bytes);
        if (memory == null) {
            answer.accept(new ServerFrame.Failed(
                    OptionalLong.of(frame.id()), OptionalLong.empty(), ErrorCode.UNAVAILABLE, GatewayMemory.FULL));
            return;
        }
        reservations.put(frame.id(), memory);
        ShareSubscription.Params params = new ShareSubscription.Params(
                visitor,
                frame.group(),
                frame.topic(),
                () -> topic(frame.topic(), visitor),
                TopicSchemas.shared(shared.registry(), found.topic(), visitor.administers()));
        ShareSubscription member = new ShareSubscription(
                shared.loop().vertx(),
                shared.loop().apis(),
                params,
                new Credit(frame.records(), frame.bytes()),
                new Outlet(frame.id()));
        members.put(frame.id(), member);
        member.start();
    }

    private void refuse(long id, String text) {
        answer.accept(
                new ServerFrame.Failed(OptionalLong.of(id), OptionalLong.empty(), ErrorCode.NOT_AUTHORIZED, text));
    }

    /** After a token change, ends the memberships that the new token does not name. */
    void recheck(Visitor visitor) {
        Map.copyOf(members).forEach((id, member) -> TokenPolicy.refusalToJoin(
                        visitor, member.params().group(), member.params().topicName())
                .ifPresent(text -> {
                    leave(id);
                    refuse(id, text);
                }));
    }

    private Optional<TopicImage> topic(String name, Visitor visitor) {
        return Optional.ofNullable(
                shared.topics().find(name, visitor, AclOperation.READ).topic());
    }

    void addCredit(ClientFrame.AddCredit frame) {
        ShareSubscription member = members.get(frame.id());
        if (member != null) {
            member.addCredit(frame.records(), frame.bytes());
        }
    }

    void answer(ClientFrame.Answer frame) {
        ShareSubscription member = members.get(frame.id());
        if (member == null) {
            answer.accept(ServerFrame.Failed.ofRecord(
                    frame.seq(), ErrorCode.UNKNOWN_SUBSCRIPTION, "no member of a share group has id " + frame.id()));
            return;
        }
        member.answer(frame.partition(), frame.offsets(), frame.as())
                .onSuccess(written -> answer.accept(new ServerFrame.Answered(frame.id(), frame.seq())))
                .onFailure(failure -> {
                    Errors error = Errors.forException(failure);
                    answer.accept(ServerFrame.Failed.ofRecord(
                            frame.seq(),
                            error == Errors.INVALID_RECORD_STATE ? ErrorCode.NOT_ASSIGNED : ErrorCode.of(error),
                            String.valueOf(failure.getMessage())));
                });
    }

    void drained() {
        members.values().forEach(ShareSubscription::goOn);
    }

    void leave(long id) {
        ShareSubscription member = remove(id);
        if (member != null) {
            member.close();
        }
    }

    private @Nullable ShareSubscription remove(long id) {
        Reservation memory = reservations.remove(id);
        if (memory != null) {
            memory.close();
        }
        return members.remove(id);
    }

    void close() {
        List.copyOf(members.keySet()).forEach(this::leave);
    }

    private final class Outlet implements ShareSubscription.Outlet {

        private final long id;

        Outlet(long id) {
            this.id = id;
        }

        @Override
        public void opened() {
            writer.send(new ServerFrame.Subscribed(id, Map.of()));
        }

        @Override
        public void deliver(int partition, int lockMs, String records, long bytes) {
            writer.send(new ServerFrame.SharedRecords(id, partition, lockMs, records, bytes));
        }

        @Override
        public void refused(ErrorCode code, String text) {
            remove(id);
            writer.send(new ServerFrame.Failed(OptionalLong.of(id), OptionalLong.empty(), code, text));
        }

        @Override
        public boolean isFull() {
            return writer.isFull();
        }
    }
}
