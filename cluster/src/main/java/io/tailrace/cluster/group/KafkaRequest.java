// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group;

import java.util.function.Predicate;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * A request of Kafka's protocol for one group, as the client sent it. The handler has checked that the client may send
 * it. The answer is a {@link KafkaResponse}.
 *
 * @param message the request, such as {@code ConsumerGroupHeartbeatRequestData}; the coordinator does not change it
 */
public record KafkaRequest(String groupId, ApiMessage message, Client client) implements GroupRequest {

    /**
     * The client that sent a request.
     *
     * @param host as Kafka writes it: a slash and the address
     * @param apiVersion of the request
     * @param uniqueText a unique suffix for the id of a new member
     * @param mayDescribe tests whether the client is authorized to describe a topic. A regex subscription matches only
     *     such topics
     */
    public record Client(String id, String host, short apiVersion, String uniqueText, Predicate<String> mayDescribe) {

        /** Returns an id for a new member, in Kafka's format. */
        public String newMemberId(@Nullable String instanceId) {
            return (instanceId == null ? id : instanceId) + '-' + uniqueText;
        }
    }

    /** Returns true if the request is of the classic protocol: JoinGroup, SyncGroup, Heartbeat or LeaveGroup. */
    public boolean isClassic() {
        return message instanceof JoinGroupRequestData
                || message instanceof SyncGroupRequestData
                || message instanceof HeartbeatRequestData
                || message instanceof LeaveGroupRequestData;
    }

    @Override
    public boolean replacesEmptyGroup(GroupType other) {
        return message instanceof JoinGroupRequestData && (other == GroupType.CONSUMER || other == GroupType.STREAMS);
    }

    @Override
    public boolean joins() {
        return switch (message) {
            case JoinGroupRequestData join -> join.memberId().isEmpty();
            case ConsumerGroupHeartbeatRequestData heartbeat -> heartbeat.memberEpoch() == 0;
            case StreamsGroupHeartbeatRequestData heartbeat -> heartbeat.memberEpoch() == 0;
            case ShareGroupHeartbeatRequestData heartbeat -> heartbeat.memberEpoch() == 0;
            case AlterShareGroupOffsetsRequestData alter -> !alter.topics().isEmpty();
            default -> false;
        };
    }
}
