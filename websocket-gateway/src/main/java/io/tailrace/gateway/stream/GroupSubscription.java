// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.stream;

import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.access.Visitor;
import io.tailrace.gateway.group.GatewayMember;
import io.tailrace.gateway.group.GroupCoordinator;
import io.tailrace.gateway.session.ErrorCode;
import io.tailrace.gateway.session.From;
import io.tailrace.gateway.session.Position;
import io.tailrace.gateway.session.StartPoint;
import io.vertx.core.Future;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.kafka.common.protocol.Errors;

/** A subscription in a consumer group: it runs the group member and reads the partitions that the coordinator assigns. */
public final class GroupSubscription implements GatewayMember.Listener {

    private final TopicImage topic;
    private final From from;
    private final SubscriptionHost host;
    private final GroupOutlet outlet;
    private final GatewayMember member;

    /** Receives the group's notices for the client. */
    public interface GroupOutlet {

        /** @param withinMs the time in which to release the partitions; 0 if other members already own them */
        void revoked(Set<Integer> partitions, long withinMs);

        /** The membership has failed, and the subscription has ended. */
        void refused(ErrorCode code, String text);
    }

    /**
     * What the client asked for.
     *
     * @param from where to begin in partitions that the group has no commit for
     */
    public record Wish(Visitor visitor, String group, TopicImage topic, From from) {}

    public GroupSubscription(EventLoopServices loop, Wish wish, SubscriptionHost host, GroupOutlet outlet) {
        this.topic = wish.topic();
        this.from = wish.from();
        this.host = host;
        this.outlet = outlet;
        GroupCoordinator.Membership membership = new GroupCoordinator.Membership(
                wish.group(),
                UUID.randomUUID().toString(),
                topic.name(),
                topic.id(),
                GatewayMember.REBALANCE_TIMEOUT_MS);
        this.member =
                new GatewayMember(loop.vertx(), new GroupCoordinator(loop.apis(), wish.visitor(), membership), this);
    }

    public void start() {
        member.start();
    }

    /** Leaves the group. It does not close the {@link SubscriptionHost}, which belongs to the caller. */
    public void close() {
        member.close();
    }

    /** The client has released these partitions. */
    public void release(Set<Integer> partitions) {
        member.release(partitions);
    }

    /** Durable when it completes; fails with an {@code ApiException}. */
    public Future<Void> commit(Map<Integer, Position> offsets) {
        return offsets.keySet().stream().allMatch(member::owns)
                ? member.commit(offsets)
                : Future.failedFuture(Errors.FENCED_MEMBER_EPOCH.exception("a partition is not this member's"));
    }

    @Override
    public void opened() {
        host.open(Map.of());
    }

    @Override
    public void read(Set<Integer> partitions, Map<Integer, Position> committed) {
        Map<Integer, StartPoint> starts = new TreeMap<>(from.starts(topic.id(), partitions));
        committed.forEach((partition, position) ->
                starts.computeIfPresent(partition, (same, otherwise) -> new StartPoint.At(position)));
        host.add(starts);
    }

    @Override
    public void revoke(Set<Integer> partitions, long withinMs) {
        host.remove(partitions);
        outlet.revoked(partitions, withinMs);
    }

    @Override
    public void failed(Errors error) {
        outlet.refused(ErrorCode.of(error), error.message());
    }
}
