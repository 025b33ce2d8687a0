// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import io.tailrace.cluster.group.GroupAnswer;
import io.tailrace.cluster.group.GroupRequest;
import io.tailrace.cluster.group.Refusal;
import io.tailrace.cluster.group.streams.MemberTraits.Endpoint;
import io.tailrace.cluster.group.streams.Topology.TopicSpec;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Requests of Kafka Streams, and of administrators about its groups, with their answers. */
public sealed interface StreamsRequest extends GroupRequest {

    /** Member epoch of a member that joins, or joins again after it was fenced. */
    int JOIN_EPOCH = 0;

    /** Member epoch of a member that leaves for good. */
    int LEAVE_EPOCH = -1;

    /** Member epoch of a static member that leaves and will be back under another member id. */
    int STATIC_LEAVE_EPOCH = -2;

    /**
     * What a member says of itself, and that it lives. Answered with {@link Beaten}. Null means unchanged since the last heartbeat.
     *
     * @param memberEpoch that the member is in, or one of the three constants above
     * @param endpointEpoch of the last {@link Beaten#endpoints} that it got
     * @param rebalanceTimeoutMs or -1
     * @param topology only when the member joins
     * @param owned what the member has now
     * @param offsets how much of the state of tasks its process has
     * @param shutdown whether all members shall end
     */
    record Heartbeat(
            String groupId,
            String memberId,
            int memberEpoch,
            int endpointEpoch,
            @Nullable String instanceId,
            @Nullable String rackId,
            String clientId,
            String clientHost,
            int rebalanceTimeoutMs,
            @Nullable Topology topology,
            @Nullable Map<TaskId, TaskRole> owned,
            @Nullable String processId,
            @Nullable Endpoint endpoint,
            @Nullable Map<String, String> tags,
            @Nullable TaskOffsets offsets,
            boolean shutdown)
            implements StreamsRequest {

        @Override
        public boolean joins() {
            return memberEpoch == JOIN_EPOCH;
        }
    }

    /**
     * @param message for people; null without an error
     * @param memberEpoch to be used in the next heartbeat
     * @param assignment what the member may have from now on; null if that did not change
     * @param missing internal topics that the group needs and does not have
     * @param wantsDescription whether the member shall send a {@link DescribeTopology}
     * @param endpointEpoch changes with {@code endpoints}
     * @param endpoints endpoints for interactive queries; null if they did not change
     */
    record Beaten(
            Errors error,
            @Nullable String message,
            String memberId,
            int memberEpoch,
            int heartbeatIntervalMs,
            List<StreamsStatus> statuses,
            @Nullable NavigableMap<TaskId, TaskRole> assignment,
            List<TopicSpec> missing,
            boolean wantsDescription,
            int endpointEpoch,
            @Nullable List<EndpointTasks> endpoints)
            implements GroupAnswer {

        static Beaten refused(Refusal refusal) {
            return new Beaten(refusal.error(), refusal.message(), "", 0, 0, List.of(), null, List.of(), false, 0, null);
        }
    }

    /**
     * What the member at an endpoint has: partitions of the topics that its tasks read.
     *
     * @param active by topic, of tasks that it runs
     * @param standby by topic, of tasks whose state it copies
     */
    record EndpointTasks(
            Endpoint endpoint,
            NavigableMap<String, List<Integer>> active,
            NavigableMap<String, List<Integer>> standby) {}

    /** A member sends the description of its topology. Answered with {@link Noted}. */
    record DescribeTopology(String groupId, String memberId, int topologyEpoch, TopologyDescription description)
            implements StreamsRequest {}

    /** @param message for people; null without an error */
    record Noted(Errors error, @Nullable String message) implements GroupAnswer {}

    /** Answered with {@link Described}. */
    record Describe(String groupId) implements StreamsRequest {}

    /**
     * @param error GROUP_ID_NOT_FOUND if there is no such streams group
     * @param topology null if the group never had one
     * @param partitions of internal topics, by name; empty if they are not known
     * @param description null if no member has sent one since this coordinator began
     */
    record Described(
            Errors error,
            @Nullable String message,
            String state,
            int groupEpoch,
            int assignmentEpoch,
            String assignor,
            @Nullable Topology topology,
            Map<String, Integer> partitions,
            @Nullable TopologyDescription description,
            List<DescribedMember> members)
            implements GroupAnswer {}

    /** @param target what it will have once the group has settled */
    record DescribedMember(
            String memberId,
            MemberTraits traits,
            int memberEpoch,
            NavigableMap<TaskId, TaskRole> assigned,
            NavigableMap<TaskId, TaskRole> target) {}
}
