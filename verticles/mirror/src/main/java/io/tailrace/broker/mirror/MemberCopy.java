// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.broker.api.group.SyncGroupApi;
import io.tailrace.cluster.metadata.ImportState;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.types.SchemaException;

/**
 * Copies the members of a classic group from the source, after a switch. A coordinator rejects the last commit of a
 * member that it does not know, and that member then reads records twice.
 *
 * @param switched the names of the topics that were switched to this cluster
 */
record MemberCopy(SourceCluster source, OwnCluster own, Set<String> switched, MirrorNotes notes) {
    Future<Void> run(SourceGroup group) {
        DescribeGroupsRequestData request = new DescribeGroupsRequestData().setGroups(List.of(group.id()));
        return source.<DescribeGroupsResponseData>ask(group.coordinator(), request, SyncGroupApi.TAKE_OVER_VERSION)
                .compose(response -> takeOver(group, response.groups().getFirst()));
    }

    /**
     * Imports the members of a stable classic group that reads a switched topic. Other groups must rejoin:
     * DescribeGroups reports groups of the newer protocols as dead, and shows no assignments during a rebalance.
     */
    private Future<Void> takeOver(SourceGroup group, DescribedGroup original) {
        Set<String> topics = new HashSet<>(group.topics());
        if (original.protocolType().equals(ConsumerProtocol.PROTOCOL_TYPE)) {
            original.members().forEach(member -> topics.addAll(assignedTopics(member.memberAssignment())));
        }
        if (Collections.disjoint(topics, switched)) {
            return Future.succeededFuture();
        }
        // Do not import members if the group also reads topics that are still mirrored. The coordinator would then
        // reject the offsets that the mirror copies for those topics.
        boolean readsCopies = topics.stream()
                .anyMatch(name ->
                        own.image().topic(name).filter(ImportState::follows).isPresent());
        Future<Boolean> continues = readsCopies || !original.groupState().equals("Stable")
                ? Future.succeededFuture(false)
                : own.<SyncGroupResponseData>askCoordinator(
                                group.id(), SyncGroupApi.takeOver(original), SyncGroupApi.TAKE_OVER_VERSION)
                        .map(response -> response.errorCode() == 0);
        return continues
                .onSuccess(it -> notes.add(
                        it
                                ? "Running members can continue here, in the groups"
                                : "Running members must join again, and repeat what they have not committed, in the groups",
                        group.id()))
                .mapEmpty();
    }

    /**
     * Returns the topics in a member's assignment, or none if it is unreadable. A group's offsets alone do not show its
     * topics before the first commit.
     */
    private static List<String> assignedTopics(byte[] assignment) {
        try {
            return ConsumerProtocol.deserializeAssignment(ByteBuffer.wrap(assignment)).partitions().stream()
                    .map(TopicPartition::topic)
                    .toList();
        } catch (SchemaException unreadable) {
            return List.of();
        }
    }
}
