// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.cluster.metadata.MirrorState;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartition;
import org.apache.kafka.common.protocol.Errors;

/**
 * Commits the offsets of the source's groups here, at most up to what is copied.
 *
 * <p>A group may move before its topics do, and must keep its own offsets then. So the source's offset counts only while the group has members there, or when it
 * has changed there. After a restart that change is unknown, and offsets only move forward. A group with members here is never touched.
 */
final class GroupCopy {
    private static final int OFFSET_COMMIT_VERSION = 8;

    private final OwnCluster own;

    /** The offsets that were copied last, by group. */
    private final Map<String, Map<TopicPartition, Long>> copied = new HashMap<>();

    GroupCopy(OwnCluster own) {
        this.own = own;
    }

    /** Forgets the groups that the source does not have any more. */
    void retain(List<SourceGroup> groups) {
        copied.keySet().retainAll(groups.stream().map(SourceGroup::id).collect(Collectors.toSet()));
    }

    /** @param ends of the copies; offsets in other partitions are left out */
    Future<?> run(List<SourceGroup> groups, Map<TopicPartition, Long> ends, MirrorNotes notes) {
        Set<String> names = ends.keySet().stream().map(TopicPartition::topic).collect(Collectors.toSet());
        return MirrorSteps.each(groups.stream().filter(SourceGroup::hasOffsets).toList(), group -> fetch(group)
                .compose(here -> {
                    if (group.isShare() && here.errorCode() == Errors.UNSUPPORTED_VERSION.code()) {
                        notes.add("Share groups are not copied, because this cluster has turned them off", group.id());
                        return Future.succeededFuture();
                    }
                    return commit(group, SourceGroup.offsets(group.id(), here, names), ends, notes);
                }));
    }

    private Future<OffsetFetchResponseData> fetch(SourceGroup group) {
        return group.isShare()
                ? own.<DescribeShareGroupOffsetsResponseData>askCoordinator(
                                group.id(), ShareOffsets.describe(group.id()), ShareOffsets.VERSION)
                        .map(ShareOffsets::asCommitted)
                : own.askCoordinator(
                        group.id(),
                        new OffsetFetchRequestData().setGroupId(group.id()).setTopics(null),
                        SourceGroup.OFFSET_FETCH_VERSION);
    }

    private Future<Void> commit(
            SourceGroup group,
            Map<TopicPartition, OffsetFetchResponsePartition> here,
            Map<TopicPartition, Long> ends,
            MirrorNotes notes) {
        Map<TopicPartition, Long> before = copied.getOrDefault(group.id(), Map.of());
        Map<TopicPartition, Long> now = new HashMap<>(before);
        Map<String, OffsetCommitRequestTopic> topics = new HashMap<>();
        group.offsets().forEach((partition, original) -> {
            Long end = ends.get(partition);
            if (end == null
                    || own.image()
                            .topic(partition.topic())
                            .filter(MirrorState::follows)
                            .isEmpty()) {
                return;
            }
            long offset = Math.min(original.committedOffset(), end);
            OffsetFetchResponsePartition ours = here.get(partition);
            Long last = now.put(partition, offset);
            boolean differs = ours == null
                    || ours.committedOffset() != offset
                    || !Objects.equals(ours.metadata(), original.metadata());
            if (differs
                    && (ours == null
                            || group.hasMembers()
                            || (last == null ? offset > ours.committedOffset() : offset != last))) {
                topics.computeIfAbsent(partition.topic(), name -> new OffsetCommitRequestTopic().setName(name))
                        .partitions()
                        .add(new OffsetCommitRequestPartition()
                                .setPartitionIndex(partition.partition())
                                .setCommittedOffset(offset)
                                .setCommittedLeaderEpoch(
                                        offset == original.committedOffset() ? original.committedLeaderEpoch() : -1)
                                .setCommittedMetadata(original.metadata()));
            } else if (ours != null && ours.committedOffset() != offset) {
                notes.add("Groups have committed in this cluster, and keep these offsets", group.id());
            }
        });
        if (topics.isEmpty()) {
            copied.put(group.id(), now);
            return Future.succeededFuture();
        }
        OffsetCommitRequestData request =
                new OffsetCommitRequestData().setGroupId(group.id()).setTopics(List.copyOf(topics.values()));
        Future<Stream<Short>> errors = group.isShare()
                ? own.<AlterShareGroupOffsetsResponseData>askCoordinator(
                                group.id(), ShareOffsets.alter(request), ShareOffsets.VERSION)
                        .map(ShareOffsets::errors)
                : own.<OffsetCommitResponseData>askCoordinator(group.id(), request, OFFSET_COMMIT_VERSION)
                        .map(response -> response.topics().stream()
                                .flatMap(topic -> topic.partitions().stream())
                                .map(it -> it.errorCode()));
        return errors.map(response -> {
                    if (isCommitted(group.id(), response, notes)) {
                        copied.put(group.id(), now);
                    }
                    return response;
                })
                .mapEmpty();
    }

    /** Throws errors that may pass. */
    private static boolean isCommitted(String group, Stream<Short> errors, MirrorNotes notes) {
        Errors error = errors.map(Errors::forCode)
                .filter(it -> it != Errors.NONE)
                .findFirst()
                .orElse(Errors.NONE);
        if (error == Errors.UNKNOWN_MEMBER_ID || error == Errors.NON_EMPTY_GROUP) {
            notes.add("Offsets are not copied for groups with members in this cluster", group);
        } else if (error.exception() instanceof RetriableException) {
            MirrorException.check("Group " + group, error.code(), null);
        } else if (error != Errors.NONE) {
            notes.add("Offsets are not copied (" + error.message() + ")", group);
        }
        return error == Errors.NONE;
    }
}
