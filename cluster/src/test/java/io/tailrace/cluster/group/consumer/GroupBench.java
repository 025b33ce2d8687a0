// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import io.tailrace.cluster.coordinator.Batch;
import io.tailrace.cluster.group.GroupHarness;
import io.tailrace.cluster.group.GroupMachine;
import io.tailrace.cluster.group.GroupSettings;
import io.tailrace.cluster.group.KafkaRequest;
import io.tailrace.cluster.group.OffsetRequest;
import io.tailrace.cluster.group.TestTopics;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;

/** The harness with consumer groups, and with topics that the test makes. */
final class GroupBench extends GroupHarness {

    private static final long PRODUCER = 77;

    private final TestTopics topics;

    GroupBench() {
        this(ConsumerGroupSettings.DEFAULT);
    }

    GroupBench(ConsumerGroupSettings rules) {
        this(rules, new TestTopics());
    }

    private GroupBench(ConsumerGroupSettings rules, TestTopics topics) {
        super(journal -> new GroupMachine(
                GroupSettings.DEFAULT,
                journal,
                List.of((table, classic) -> new ConsumerKind(rules, table, classic, topics::image))));
        this.topics = topics;
    }

    ProtocolMember.Response heartbeat(KafkaRequest request) {
        ConsumerGroupHeartbeatResponseData response = call(request, ConsumerGroupHeartbeatResponseData.class);
        return new ProtocolMember.Response(
                Errors.forCode(response.errorCode()),
                response.errorMessage(),
                response.memberEpoch(),
                response.heartbeatIntervalMs(),
                response.assignment() == null ? null : partitions(response.assignment()));
    }

    private static Set<PartitionId> partitions(ConsumerGroupHeartbeatResponseData.Assignment assignment) {
        return assignment.topicPartitions().stream()
                .flatMap(topic -> topic.partitions().stream().map(number -> new PartitionId(topic.topicId(), number)))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Commits offset 5 of a partition of the topic "t" in the group of {@link ProtocolMember}. */
    List<Errors> commit(String memberId, int epoch, int version, int partition) {
        return commit(memberId, epoch, version, partition, Batch.NO_PRODUCER_ID);
    }

    /** As above, as a part of a transaction. */
    List<Errors> commitInTransaction(String memberId, int epoch, int partition) {
        return commit(memberId, epoch, 4, partition, PRODUCER);
    }

    /** Commits it. */
    void endTransaction() {
        ask(new OffsetRequest.EndTransaction(PRODUCER, (short) 0, 0, true), OffsetRequest.Ended.class);
    }

    private List<Errors> commit(String memberId, int epoch, int version, int partition, long producerId) {
        OffsetRequest.Offset offset =
                new OffsetRequest.Offset(new TopicPartition("t", partition), Uuid.ZERO_UUID, 5, -1, "");
        OffsetRequest.Commit commit = new OffsetRequest.Commit(
                ProtocolMember.GROUP,
                memberId,
                null,
                epoch,
                (short) version,
                -1,
                producerId,
                producerId == Batch.NO_PRODUCER_ID ? Batch.NO_PRODUCER_EPOCH : 0,
                List.of(offset));
        return ask(commit, OffsetRequest.Committed.class).errors();
    }

    void topic(String name, int partitions) {
        topics.topic(name, partitions);
    }

    void deleteTopic(String name) {
        topics.deleteTopic(name);
    }

    void groupConfig(String groupId, String key, String value) {
        topics.groupConfig(groupId, key, value);
    }

    Map<String, TopicImage> topics() {
        return topics.all();
    }

    PartitionId partition(String topic, int number) {
        return new PartitionId(topics.all().get(topic).id(), number);
    }

    ConsumerGroup group(String groupId) {
        return findGroup(groupId).orElseThrow();
    }

    Optional<ConsumerGroup> findGroup(String groupId) {
        return machine().groups().find(groupId, ConsumerGroup.class);
    }
}
