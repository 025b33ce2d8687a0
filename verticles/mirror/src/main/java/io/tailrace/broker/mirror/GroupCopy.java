// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.cluster.metadata.ImportState;
import io.tailrace.cluster.metadata.TopicImage;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartition;
import org.apache.kafka.common.protocol.Errors;

/**
 * Copies the committed offsets of the source's groups to this cluster, by committing and deleting them as
 * {@link GroupPlan} decides. The coordinator rejects these changes for a group that has members here.
 */
final class GroupCopy {
    private static final int OFFSET_COMMIT_VERSION = 8;
    private static final Set<Errors> HAS_MEMBERS =
            Set.of(Errors.UNKNOWN_MEMBER_ID, Errors.NON_EMPTY_GROUP, Errors.GROUP_SUBSCRIBED_TO_TOPIC);

    /** The plan for one group in one topic. */
    private record TopicPlan(String topic, String markKey, GroupPlan plan) {}

    private record Work(SourceGroup group, List<TopicPlan> plans) {}

    private final OwnCluster own;

    /** The offsets that the mirror copied last, by {@link MirrorMarks#groupKey} and partition. */
    private final Map<String, Map<Integer, Long>> copied = new HashMap<>();

    /**
     * The groups, by {@link MirrorMarks#groupKey}, whose last offset change the coordinator rejected. A client may have
     * committed their offsets here, so the metadata must not attribute these to the mirror before a change succeeds.
     */
    private final Set<String> rejected = new HashSet<>();

    GroupCopy(OwnCluster own) {
        this.own = own;
    }

    /**
     * Copies the offsets of these groups to this cluster.
     *
     * @param topics the mirrored topics whose offsets are copied
     * @param ends the local end offsets; offsets in partitions that are not listed stay unchanged
     */
    Future<?> run(
            List<SourceGroup> groups, List<TopicImage> topics, Map<TopicPartition, Long> ends, MirrorNotes notes) {
        MirrorMarks marks = own.marks();
        copied.keySet().removeIf(key -> marks.get(key).equals(MirrorMarks.NONE));
        rejected.removeIf(key -> !isFollowing(MirrorMarks.topicId(key)));
        Map<String, Map<Integer, Long>> usableEnds = new HashMap<>();
        Map<String, TopicImage> byName = new HashMap<>();
        for (TopicImage topic : topics) {
            byName.put(topic.name(), topic);
            // Skip halted partitions: the same offset may refer to different records at the source and here.
            Map<Integer, Long> byIndex = new HashMap<>();
            topic.partitions().stream()
                    .filter(it -> marks.halt(topic.id(), it.index()) == null)
                    .forEach(it -> byIndex.put(it.index(), ends.get(new TopicPartition(topic.name(), it.index()))));
            byIndex.values().removeIf(Objects::isNull);
            usableEnds.put(topic.name(), byIndex);
        }
        Set<SourceGroup.Key> marked = marks.groups(topics);
        List<SourceGroup> relevant = groups.stream()
                .filter(it -> it.hasOffsets() || marked.contains(it.key()))
                .toList();
        Map<String, String> settled = new HashMap<>();
        return MirrorSteps.each(relevant, group -> fetch(group)
                        .map(here -> new Work(group, plan(group, here, byName, usableEnds, notes))))
                .compose(all -> own.mark(announcements(all))
                        .compose(stored -> MirrorSteps.each(all, work -> apply(work, settled, notes))))
                .transform(applied -> own.mark(settled)
                        .compose(stored ->
                                applied.succeeded() ? Future.succeededFuture() : Future.failedFuture(applied.cause())));
    }

    /**
     * Replaces each group's {@link GroupPlan#CHANGING} in the metadata with a hash of the copied offsets. Call this
     * when copying pauses, so that offsets that clients commit here meanwhile are not mistaken for the mirror's.
     */
    Future<Void> settle() {
        MirrorMarks stored = own.marks();
        Map<String, String> marks = new HashMap<>();
        copied.forEach((key, offsets) -> {
            if (stored.get(key).equals(GroupPlan.CHANGING)) {
                marks.put(key, GroupPlan.fingerprint(offsets));
            }
        });
        return own.mark(marks);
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

    private List<TopicPlan> plan(
            SourceGroup group,
            OffsetFetchResponseData response,
            Map<String, TopicImage> topics,
            Map<String, Map<Integer, Long>> ends,
            MirrorNotes notes) {
        if (group.isShare() && response.errorCode() == Errors.UNSUPPORTED_VERSION.code()) {
            notes.addProblem("Share groups are not copied, because this cluster has turned them off", group.id());
            return List.of();
        }
        var theirs = byTopic(group.offsets());
        var ours = byTopic(SourceGroup.offsets(group.id(), response, ends.keySet()));
        MirrorMarks marks = own.marks();
        // If the source has deleted the group, check all topics: the mirror may have copied offsets in any.
        Set<String> names = new HashSet<>(group.hasOffsets() ? theirs.keySet() : topics.keySet());
        names.addAll(ours.keySet());
        return names.stream()
                .flatMap(name -> Stream.ofNullable(topics.get(name)))
                .filter(it -> isFollowing(it.id()))
                .map(topic -> {
                    String key = MirrorMarks.groupKey(topic.id(), group.key());
                    return new TopicPlan(
                            topic.name(),
                            key,
                            GroupPlan.of(
                                    theirs.getOrDefault(topic.name(), Map.of()),
                                    group.hasMembers(),
                                    ours.getOrDefault(topic.name(), Map.of()),
                                    ends.getOrDefault(topic.name(), Map.of()),
                                    copied.get(key),
                                    marks.get(key)));
                })
                .toList();
    }

    /**
     * Returns true if the topic is still mirrored. Callers must check this again during a round of copying, because a
     * forced switch can end the mirroring at any time.
     */
    private boolean isFollowing(Uuid topicId) {
        return own.image().topic(topicId).filter(ImportState::follows).isPresent();
    }

    private static Map<String, Map<Integer, GroupPlan.Position>> byTopic(
            Map<TopicPartition, OffsetFetchResponsePartition> offsets) {
        Map<String, Map<Integer, GroupPlan.Position>> byTopic = new HashMap<>();
        offsets.forEach((partition, it) -> byTopic.computeIfAbsent(partition.topic(), first -> new HashMap<>())
                .put(
                        partition.partition(),
                        new GroupPlan.Position(it.committedOffset(), Objects.requireNonNullElse(it.metadata(), ""))));
        return byTopic;
    }

    /**
     * Returns the metadata entries that declare a group's offsets as being changed by the mirror. They are stored
     * before the offsets change, so that the mirror recognizes its own commits after a crash.
     */
    private Map<String, String> announcements(List<Work> all) {
        return all.stream()
                .flatMap(work -> work.plans().stream())
                .filter(it -> it.plan().hasChanges() && !rejected.contains(it.markKey()))
                .collect(Collectors.toMap(TopicPlan::markKey, it -> GroupPlan.CHANGING, (first, again) -> first));
    }

    private Future<Boolean> apply(Work work, Map<String, String> marks, MirrorNotes notes) {
        SourceGroup group = work.group();
        List<TopicPlan> plans = work.plans().stream()
                .filter(it -> own.image()
                        .topic(it.topic())
                        .filter(ImportState::follows)
                        .isPresent())
                .toList();
        return commit(group, plans)
                .compose(errors -> isAccepted(group.id(), errors, notes)
                        ? delete(group, plans).map(more -> isAccepted(group.id(), more, notes))
                        : Future.succeededFuture(false))
                .onSuccess(isApplied -> plans.forEach(it -> {
                    if (isApplied || !it.plan().hasChanges()) {
                        rejected.remove(it.markKey());
                        copied.put(it.markKey(), it.plan().copied());
                        marks.put(it.markKey(), it.plan().mark());
                    } else if (rejected.add(it.markKey())) {
                        marks.put(it.markKey(), GroupPlan.fingerprint(it.plan().before()));
                        copied.put(it.markKey(), it.plan().before());
                    }
                    if (it.plan().keepsOwn()) {
                        notes.add("Groups have committed in this cluster, and keep these offsets", group.id());
                    }
                }));
    }

    private Future<Stream<Short>> commit(SourceGroup group, List<TopicPlan> plans) {
        OffsetCommitRequestData request = new OffsetCommitRequestData().setGroupId(group.id());
        for (TopicPlan it : plans) {
            OffsetCommitRequestTopic topic = new OffsetCommitRequestTopic().setName(it.topic());
            it.plan().commits().forEach((partition, offset) -> {
                OffsetFetchResponsePartition original =
                        Objects.requireNonNull(group.offsets().get(new TopicPartition(it.topic(), partition)));
                topic.partitions()
                        .add(new OffsetCommitRequestPartition()
                                .setPartitionIndex(partition)
                                .setCommittedOffset(offset)
                                .setCommittedLeaderEpoch(
                                        offset == original.committedOffset() ? original.committedLeaderEpoch() : -1)
                                .setCommittedMetadata(original.metadata()));
            });
            if (!topic.partitions().isEmpty()) {
                request.topics().add(topic);
            }
        }
        if (request.topics().isEmpty()) {
            return Future.succeededFuture(Stream.empty());
        }
        return group.isShare()
                ? own.<AlterShareGroupOffsetsResponseData>askCoordinator(
                                group.id(), ShareOffsets.alter(request), ShareOffsets.VERSION)
                        .map(ShareOffsets::errors)
                : own.<OffsetCommitResponseData>askCoordinator(group.id(), request, OFFSET_COMMIT_VERSION)
                        .map(response -> response.topics().stream()
                                .flatMap(topic -> topic.partitions().stream())
                                .map(it -> it.errorCode()));
    }

    private Future<Stream<Short>> delete(SourceGroup group, List<TopicPlan> plans) {
        OffsetDeleteRequestData request = new OffsetDeleteRequestData().setGroupId(group.id());
        plans.stream()
                .filter(it -> !it.plan().deletions().isEmpty())
                // A share group can only delete all its offsets in a topic.
                .filter(it -> !group.isShare()
                        || (it.plan().copied().isEmpty() && !it.plan().keepsOwn()))
                .forEach(it -> request.topics()
                        .add(new OffsetDeleteRequestTopic()
                                .setName(it.topic())
                                .setPartitions(it.plan().deletions().stream()
                                        .map(index -> new OffsetDeleteRequestPartition().setPartitionIndex(index))
                                        .toList())));
        if (request.topics().isEmpty()) {
            return Future.succeededFuture(Stream.empty());
        }
        return group.isShare()
                ? own.<DeleteShareGroupOffsetsResponseData>askCoordinator(
                                group.id(), ShareOffsets.delete(request), ShareOffsets.VERSION)
                        .map(ShareOffsets::errors)
                : own.<OffsetDeleteResponseData>askCoordinator(group.id(), request, 0)
                        .map(response -> Stream.concat(
                                Stream.of(response.errorCode()),
                                response.topics().stream()
                                        .flatMap(topic -> topic.partitions().stream())
                                        .map(it -> it.errorCode())));
    }

    /**
     * Returns true if the coordinator reported no error. Throws a retriable error, and adds any other to {@code notes}.
     */
    private static boolean isAccepted(String group, Stream<Short> errors, MirrorNotes notes) {
        Errors error = errors.map(Errors::forCode)
                .filter(it -> it != Errors.NONE)
                .findFirst()
                .orElse(Errors.NONE);
        if (HAS_MEMBERS.contains(error)) {
            notes.add("Offsets are not copied for groups with members in this cluster", group);
        } else if (error.exception() instanceof RetriableException) {
            MirrorException.check("Group " + group, error.code(), null);
        } else if (error != Errors.NONE) {
            notes.addProblem("Offsets are not copied (" + error.message() + ")", group);
        }
        return error == Errors.NONE;
    }
}
