// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.format.BackupFolder;
import io.tailrace.broker.backup.format.PartitionCopy;
import io.tailrace.broker.backup.format.RestorePoint;
import io.tailrace.broker.backup.format.SavedPositions;
import io.tailrace.broker.backup.store.Deadlines;
import io.tailrace.cluster.controller.scaling.ScalingNodes;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.MirrorChange;
import io.tailrace.cluster.metadata.MirrorState;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.protocol.BackupProtocol;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;

/** Begins the restore of one topic: finds its point, creates it, and commits the positions of its groups. {@link TopicFilling} does the rest. Blocks. */
record TopicRestore(BackupPorts ports, FolderKeeper folders, BackupNodes nodes, Deadlines deadlines) {

    private static final long TIMEOUT_MS = 10_000;
    private static final short FIND_VERSION = 3;
    private static final short COMMIT_VERSION = 8;
    private static final int COMMIT_TRIES = 100;
    private static final long PAUSE_MS = 100;
    private static final int GROUPS_NAMED = 20;

    /** Returns the report. */
    String begin(String topic, Map<String, String> arguments, boolean dryRun) throws IOException {
        ClusterImage live = ports.metadata().image();
        String name = arguments.getOrDefault(BackupProtocol.AS, topic);
        if (Topic.isInternal(topic) || Topic.isInternal(name)) {
            throw new IOException("the topics of coordinators are restored only with the whole cluster");
        }
        if (live.topic(name).isPresent()) {
            throw new IOException("the topic " + name + " exists; choose another name with --as, or delete it first");
        }
        RestorePoint point = point(topic, arguments, live);
        TopicImage old = point.catalog().image().topic(topic).orElseThrow();
        Map<String, Map<Integer, OffsetCommitValue>> groups =
                name.equals(topic) ? SavedPositions.read(point, old) : Map.of();
        ControllerRequest.NewTopic wanted = newTopic(name, old, arguments, live);
        requireRestoringReleases(live);
        submit(new ControllerRequest.CreateTopics(List.of(wanted), true));
        long bytes = point.catalog().copies().values().stream()
                .filter(copy -> copy.topicId().equals(old.id()))
                .mapToLong(PartitionCopy::bytes)
                .sum();
        String report = "%s %s as of %s: %d partitions, %d bytes, the positions of %d groups."
                .formatted(
                        dryRun ? "Would restore" : "Restoring",
                        name,
                        point.time(),
                        old.partitions().size(),
                        bytes,
                        groups.size());
        if (point.catalog().lagging().keySet().stream()
                .anyMatch(it -> it.topicId().equals(old.id()))) {
            report += " Partitions that had no leader then may lack their newest records.";
        }
        if (dryRun) {
            return report;
        }
        if (!point.catalog().image().clusterId().equals(live.clusterId())) {
            submit(new ControllerRequest.RaiseEpochs(
                    List.of(), point.catalog().image().nextProducerId() - 1));
        }
        String source = new TopicSource(point.folder().name(), point.name(), old.id()).text();
        submit(new ControllerRequest.ChangeMirror(new MirrorChange.Create(wanted, source)));
        return report + commit(name, groups);
    }

    /** An older controller could not read the requests of a restore, and an older leader would accept producers. */
    private void requireRestoringReleases(ClusterImage live) throws IOException {
        Map<Integer, BackupCall> running = new TreeMap<>();
        live.brokers().values().stream()
                .filter(node -> !node.fenced())
                .forEach(node -> running.put(node.id(), new BackupCall.FindOffsets(0, List.of())));
        if (running.size() < live.brokers().size()) {
            nodes.demand(running, TIMEOUT_MS); // a node that is down gets no replica, and its release may be unknown
        } else {
            var knownToAll = new ControllerRequest.FeatureUpdate(
                    MirrorState.FEATURE, (short) 1, ControllerRequest.Downgrade.NOT_ALLOWED);
            submit(new ControllerRequest.UpdateFeatures(List.of(knownToAll), true));
        }
    }

    /** Clients may have created a deleted topic again. Without a time, the deleted one is meant. */
    private RestorePoint point(String topic, Map<String, String> arguments, ClusterImage live) throws IOException {
        String other = arguments.get(BackupProtocol.BACKUP);
        BackupFolder folder = other != null ? folders.any(other) : folders.own(live);
        long atMs = number(arguments, BackupProtocol.AT_MS).orElse(Long.MAX_VALUE);
        Predicate<TopicImage> isWhole = it -> TopicSource.of(it).isEmpty();
        Optional<RestorePoint> found = Optional.empty();
        if (!arguments.containsKey(BackupProtocol.AT_MS)) {
            found = RestorePoint.findWith(
                    folder, topic, isWhole.and(it -> live.topic(it.id()).isEmpty()), atMs);
        }
        if (found.isEmpty()) {
            found = RestorePoint.findWith(folder, topic, isWhole, atMs);
        }
        return found.orElseThrow(() -> new IOException("the backup " + folder.name() + " has no point with the topic "
                + topic + (atMs == Long.MAX_VALUE ? "" : " until " + Instant.ofEpochMilli(atMs))));
    }

    private static ControllerRequest.NewTopic newTopic(
            String name, TopicImage old, Map<String, String> arguments, ClusterImage live) throws IOException {
        PartitionImage first = old.partitions().getFirst();
        long before = first.replicas().size() - (long) first.addingReplicas().size();
        long replicas =
                number(arguments, BackupProtocol.REPLICAS).orElse(Math.min(before, ScalingNodes.placeable(live)));
        Map<String, Optional<String>> settings = new TreeMap<>();
        MirrorState.ofUsers(old.configs()).forEach((key, value) -> settings.put(key, Optional.of(value)));
        return new ControllerRequest.NewTopic(
                name, old.partitions().size(), Math.clamp(replicas, 0, Short.MAX_VALUE), new TreeMap<>(), settings);
    }

    private static Optional<Long> number(Map<String, String> arguments, String name) throws IOException {
        try {
            return Optional.ofNullable(arguments.get(name)).map(Long::valueOf);
        } catch (NumberFormatException malformed) {
            throw new IOException(name + " must be a number", malformed);
        }
    }

    private void submit(ControllerRequest request) throws IOException {
        ports.submit(request, deadlines);
    }

    /** Returns a sentence about the groups that have rejected their positions, or nothing. */
    private String commit(String topic, Map<String, Map<Integer, OffsetCommitValue>> groups) throws IOException {
        List<String> left = new ArrayList<>();
        int tries = 0;
        for (Map.Entry<String, Map<Integer, OffsetCommitValue>> group : groups.entrySet()) {
            Errors error = commit(group.getKey(), topic, group.getValue());
            while (error.exception() instanceof RetriableException && tries++ < COMMIT_TRIES) {
                deadlines.pause(PAUSE_MS);
                error = commit(group.getKey(), topic, group.getValue());
            }
            if (error != Errors.NONE) {
                left.add(group.getKey() + " (" + (error == Errors.UNKNOWN_MEMBER_ID ? "has members" : error) + ")");
            }
        }
        return left.isEmpty()
                ? ""
                : " The positions of " + left.size() + " groups were not restored: "
                        + String.join(", ", left.subList(0, Math.min(left.size(), GROUPS_NAMED))) + ".";
    }

    private Errors commit(String group, String topic, Map<Integer, OffsetCommitValue> offsets) throws IOException {
        var found = (FindCoordinatorResponseData)
                ask(ports.nodeId(), FIND_VERSION, new FindCoordinatorRequestData().setKey(group));
        if (found.errorCode() != Errors.NONE.code()) {
            return Errors.forCode(found.errorCode());
        }
        OffsetCommitRequestTopic positions = new OffsetCommitRequestTopic().setName(topic);
        offsets.forEach((partition, saved) -> positions
                .partitions()
                .add(new OffsetCommitRequestPartition()
                        .setPartitionIndex(partition)
                        .setCommittedOffset(saved.offset())
                        .setCommittedMetadata(saved.metadata())));
        var request = new OffsetCommitRequestData().setGroupId(group).setTopics(List.of(positions));
        return ((OffsetCommitResponseData) ask(found.nodeId(), COMMIT_VERSION, request))
                .topics().getFirst().partitions().stream()
                        .map(it -> Errors.forCode(it.errorCode()))
                        .filter(error -> error != Errors.NONE)
                        .findFirst()
                        .orElse(Errors.NONE);
    }

    private ApiMessage ask(int node, short version, ApiMessage request) throws IOException {
        return deadlines.await(
                ports.apis().ask(node, version, request).toCompletionStage(), TIMEOUT_MS, "node " + node);
    }
}
