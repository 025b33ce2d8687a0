// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import io.tailrace.cluster.group.KafkaRequest.Client;
import io.tailrace.cluster.group.classic.ClassicProtocol;
import java.util.Collections;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.jspecify.annotations.Nullable;

/**
 * A member's identity and the topics that it subscribes to. Immutable.
 *
 * @param instanceId of a static member, else null
 * @param topicRegex in RE2 syntax; null or empty without one
 * @param rebalanceTimeoutMs how long it may take to give partitions back; -1 if another broker stored none
 * @param serverAssignor the assignor that it votes for, or null
 * @param classic of a member that speaks the classic protocol, else null
 */
public record Subscription(
        @Nullable String instanceId,
        @Nullable String rackId,
        String clientId,
        String clientHost,
        NavigableSet<String> topicNames,
        @Nullable String topicRegex,
        int rebalanceTimeoutMs,
        @Nullable String serverAssignor,
        @Nullable ClassicMetadata classic) {

    /** The subscription of a new member before its first request is applied. */
    static final Subscription NONE =
            new Subscription(null, null, "", "", Collections.emptyNavigableSet(), null, -1, null, null);

    public Subscription {
        topicNames = Collections.unmodifiableNavigableSet(new TreeSet<>(topicNames));
    }

    boolean isStatic() {
        return instanceId != null;
    }

    /** Returns true if the member speaks the classic protocol, and is served by JoinGroup, SyncGroup and Heartbeat. */
    public boolean usesClassic() {
        return classic != null;
    }

    /** Returns this subscription with the fields that a heartbeat changes; the same object if it changes none. */
    Subscription updated(ConsumerGroupHeartbeatRequestData request, Client client) {
        Subscription next = new Subscription(
                orElse(request.instanceId(), instanceId),
                orElse(request.rackId(), rackId),
                client.id(),
                client.host(),
                request.subscribedTopicNames() == null ? topicNames : new TreeSet<>(request.subscribedTopicNames()),
                orElse(request.subscribedTopicRegex(), topicRegex),
                request.rebalanceTimeoutMs() == -1 ? rebalanceTimeoutMs : request.rebalanceTimeoutMs(),
                orElse(request.serverAssignor(), serverAssignor),
                null);
        return next.equals(this) ? this : next;
    }

    /**
     * Returns this subscription updated from a JoinGroup request. It has no regex, because classic clients resolve
     * patterns themselves and send topic names.
     */
    Subscription joined(JoinGroupRequestData join, Client client, EmbeddedProtocol.Subscribed reported) {
        return new Subscription(
                join.groupInstanceId(),
                orElse(reported.rackId(), rackId),
                client.id(),
                client.host(),
                reported.topics(),
                null,
                join.rebalanceTimeoutMs(),
                null,
                new ClassicMetadata(join.sessionTimeoutMs(), ClassicProtocol.of(join)));
    }

    /** Returns true if a heartbeat changes no field. Allocates nothing. */
    boolean isUnchangedBy(ConsumerGroupHeartbeatRequestData request, Client client) {
        return request.subscribedTopicNames() == null
                && request.subscribedTopicRegex() == null
                && request.rackId() == null
                && request.serverAssignor() == null
                && request.rebalanceTimeoutMs() == -1
                && classic == null
                && (request.instanceId() == null || request.instanceId().equals(instanceId))
                && clientId.equals(client.id())
                && clientHost.equals(client.host());
    }

    boolean sameRegex(Subscription other) {
        return Objects.equals(topicRegex, other.topicRegex);
    }

    private static @Nullable String orElse(@Nullable String reported, @Nullable String known) {
        return reported == null ? known : reported;
    }
}
