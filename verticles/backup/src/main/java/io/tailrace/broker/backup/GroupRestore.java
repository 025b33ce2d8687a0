// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.format.RestorePoint;
import io.tailrace.broker.backup.format.SavedPositions;
import io.tailrace.broker.backup.format.SavedShareOffsets;
import io.tailrace.broker.backup.restore.Findings;
import io.tailrace.broker.store.Deadlines;
import io.tailrace.cluster.metadata.TopicImage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;

/** Gives consumer groups and share groups the offsets that they had in a restored topic. Blocks. */
final class GroupRestore {

    private static final long TIMEOUT_MS = 10_000;
    private static final short FIND_VERSION = 3;
    private static final short COMMIT_VERSION = 8;
    private static final short ALTER_SHARE_VERSION = 0;
    private static final int MAX_RETRIES = 100;
    private static final long RETRY_BACKOFF_MS = 100;
    private static final int MAX_GROUPS_NAMED = 20;

    private interface Commit {
        /** Returns the error codes of the response. */
        Stream<Short> sendTo(int coordinator) throws IOException;
    }

    private final BackupDependencies services;
    private final Deadlines deadlines;
    private final List<String> rejected = new ArrayList<>();
    private Map<String, Map<Integer, OffsetCommitValue>> consumers = Map.of();
    private Map<String, Map<Integer, Long>> shares = Map.of();
    private int retries;

    GroupRestore(BackupDependencies services, Deadlines deadlines) {
        this.services = services;
        this.deadlines = deadlines;
    }

    void read(RestorePoint point, TopicImage topic, Findings findings) throws IOException {
        consumers = SavedPositions.read(point, topic, findings::recording);
        shares = SavedShareOffsets.read(point, topic, findings::recording);
    }

    int count() {
        return consumers.size() + shares.size();
    }

    /**
     * Commits the groups' offsets. Returns a message that lists the groups for which this failed; empty if there are
     * none.
     */
    Optional<String> commit(String topic) {
        for (Map.Entry<String, Map<Integer, OffsetCommitValue>> it : consumers.entrySet()) {
            commit(it.getKey(), node -> commitOffsets(node, it.getKey(), topic, it.getValue()));
        }
        for (Map.Entry<String, Map<Integer, Long>> it : shares.entrySet()) {
            commit(it.getKey(), node -> alterShareOffsets(node, it.getKey(), topic, it.getValue()));
        }
        return rejected.isEmpty()
                ? Optional.empty()
                : Optional.of("The positions of " + rejected.size() + " groups were not restored: "
                        + String.join(", ", rejected.subList(0, Math.min(rejected.size(), MAX_GROUPS_NAMED))) + ".");
    }

    /**
     * Commits one group's offsets, with retries. A failure is only recorded for the report, because the topic's restore
     * has already begun.
     */
    private void commit(String group, Commit commit) {
        try {
            Errors error = send(group, commit);
            while (error.exception() instanceof RetriableException && retries++ < MAX_RETRIES) {
                deadlines.pause(RETRY_BACKOFF_MS);
                error = send(group, commit);
            }
            if (error != Errors.NONE) {
                boolean hasMembers = error == Errors.UNKNOWN_MEMBER_ID || error == Errors.NON_EMPTY_GROUP;
                rejected.add(group + " (" + (hasMembers ? "has members" : error) + ")");
            }
        } catch (IOException failed) {
            rejected.add(group + " (" + Deadlines.reason(failed) + ")");
        }
    }

    private Errors send(String group, Commit commit) throws IOException {
        var found = (FindCoordinatorResponseData)
                ask(services.nodeId(), FIND_VERSION, new FindCoordinatorRequestData().setKey(group));
        if (found.errorCode() != Errors.NONE.code()) {
            return Errors.forCode(found.errorCode());
        }
        return commit.sendTo(found.nodeId())
                .map(Errors::forCode)
                .filter(error -> error != Errors.NONE)
                .findFirst()
                .orElse(Errors.NONE);
    }

    private Stream<Short> commitOffsets(int node, String group, String topic, Map<Integer, OffsetCommitValue> offsets)
            throws IOException {
        OffsetCommitRequestTopic positions = new OffsetCommitRequestTopic().setName(topic);
        offsets.forEach((partition, saved) -> positions
                .partitions()
                .add(new OffsetCommitRequestPartition()
                        .setPartitionIndex(partition)
                        .setCommittedOffset(saved.offset())
                        .setCommittedMetadata(saved.metadata())));
        var request = new OffsetCommitRequestData().setGroupId(group).setTopics(List.of(positions));
        return ((OffsetCommitResponseData) ask(node, COMMIT_VERSION, request))
                .topics().stream().flatMap(it -> it.partitions().stream()).map(it -> it.errorCode());
    }

    private Stream<Short> alterShareOffsets(int node, String group, String topic, Map<Integer, Long> offsets)
            throws IOException {
        AlterShareGroupOffsetsRequestTopic starts = new AlterShareGroupOffsetsRequestTopic().setTopicName(topic);
        offsets.forEach((partition, start) -> starts.partitions()
                .add(new AlterShareGroupOffsetsRequestPartition()
                        .setPartitionIndex(partition)
                        .setStartOffset(start)));
        var request = new AlterShareGroupOffsetsRequestData().setGroupId(group);
        request.topics().add(starts);
        var response = (AlterShareGroupOffsetsResponseData) ask(node, ALTER_SHARE_VERSION, request);
        return Stream.concat(
                Stream.of(response.errorCode()),
                response.responses().stream()
                        .flatMap(it -> it.partitions().stream())
                        .map(it -> it.errorCode()));
    }

    private ApiMessage ask(int node, short version, ApiMessage request) throws IOException {
        return deadlines.await(
                services.apis().ask(node, version, request).toCompletionStage(), TIMEOUT_MS, "node " + node);
    }
}
