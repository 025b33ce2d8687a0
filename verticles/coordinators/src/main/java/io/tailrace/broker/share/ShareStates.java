// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.BusException;
import io.tailrace.broker.nodes.NodeApis;
import io.tailrace.cluster.bus.ShareStateCall;
import io.tailrace.cluster.group.consumer.PartitionId;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.share.SavedShare;
import io.tailrace.cluster.share.ShareKey;
import io.tailrace.cluster.share.ShareStateAnswer;
import io.tailrace.cluster.share.ShareStateRequest;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DeleteShareGroupStateRequestData;
import org.apache.kafka.common.message.DeleteShareGroupStateResponseData;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData;
import org.apache.kafka.common.message.InitializeShareGroupStateResponseData;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryResponseData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.common.message.WriteShareGroupStateResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends requests to the share coordinators, which store the state of share groups. It reaches those on other nodes with
 * Kafka's requests. Thread-safe; futures never fail, and complete on the caller's context.
 */
public final class ShareStates {

    private static final Logger LOG = LoggerFactory.getLogger(ShareStates.class);

    /** The first version of writes and summaries that has the count of completed deliveries. */
    private static final short WITH_DONE_COUNT = 1;

    private static final short FIRST_VERSION = 0;

    private final int nodeId;
    private final Bus bus;
    private final MetadataView metadata;
    private final NodeApis nodes;

    public ShareStates(int nodeId, Bus bus, MetadataView metadata, NodeApis nodes) {
        this.nodeId = nodeId;
        this.bus = bus;
        this.metadata = metadata;
        this.nodes = nodes;
    }

    /** Sends a request to a coordinator of this node. Returns NOT_COORDINATOR if the coordinator is elsewhere. */
    public Future<ShareStateAnswer> askHere(ShareKey key, ShareStateRequest request) {
        return topic().filter(topic -> leader(topic, key) == nodeId)
                .map(topic -> askHere(topic, key, request))
                .orElseGet(() -> refused(Errors.NOT_COORDINATOR));
    }

    private Future<ShareStateAnswer> askHere(TopicImage topic, ShareKey key, ShareStateRequest request) {
        return bus.askShareState(new ShareStateCall(key.home(topic.partitions().size()), request))
                .otherwise(lost -> ShareStateAnswer.refused(
                        lost instanceof BusException ? Errors.NOT_COORDINATOR : Errors.UNKNOWN_SERVER_ERROR));
    }

    public Future<ShareStateAnswer> initialise(ShareKey key, int stateEpoch, long startOffset) {
        return at(key, new ShareStateRequest.Initialise(key, stateEpoch, startOffset), leader -> nodes.ask(
                        leader,
                        FIRST_VERSION,
                        new InitializeShareGroupStateRequestData()
                                .setGroupId(key.groupId())
                                .setTopics(List.of(new InitializeShareGroupStateRequestData.InitializeStateData()
                                        .setTopicId(key.topicId())
                                        .setPartitions(List.of(new InitializeShareGroupStateRequestData.PartitionData()
                                                .setPartition(key.partition())
                                                .setStateEpoch(stateEpoch)
                                                .setStartOffset(startOffset))))))
                .map(answer -> {
                    var result = ((InitializeShareGroupStateResponseData) answer)
                            .results()
                            .get(0)
                            .partitions()
                            .get(0);
                    return ShareStateAnswer.refused(Errors.forCode(result.errorCode()));
                }));
    }

    /**
     * Reads a share partition's saved state.
     *
     * @param leaderEpoch the epoch of the partition leader that loads the state
     */
    public Future<ShareStateAnswer> read(ShareKey key, int leaderEpoch) {
        return at(key, new ShareStateRequest.Read(key, leaderEpoch), leader -> nodes.ask(
                        leader,
                        FIRST_VERSION,
                        new ReadShareGroupStateRequestData()
                                .setGroupId(key.groupId())
                                .setTopics(List.of(new ReadShareGroupStateRequestData.ReadStateData()
                                        .setTopicId(key.topicId())
                                        .setPartitions(List.of(new ReadShareGroupStateRequestData.PartitionData()
                                                .setPartition(key.partition())
                                                .setLeaderEpoch(leaderEpoch))))))
                .map(answer -> {
                    var result = ((ReadShareGroupStateResponseData) answer)
                            .results()
                            .get(0)
                            .partitions()
                            .get(0);
                    return new ShareStateAnswer(
                            Errors.forCode(result.errorCode()),
                            String.valueOf(result.errorMessage()),
                            result.stateEpoch(),
                            leaderEpoch,
                            new SavedShare(
                                    result.startOffset(),
                                    0,
                                    result.stateBatches().stream()
                                            .map(it -> SavedShare.StateBatch.of(
                                                    it.firstOffset(),
                                                    it.lastOffset(),
                                                    it.deliveryState(),
                                                    it.deliveryCount(),
                                                    it))
                                            .toList()));
                }));
    }

    /** Reads a group's start offset in a partition, without the states of single records. */
    public Future<ShareStateAnswer> summary(ShareKey key) {
        return at(key, new ShareStateRequest.Read(key, ShareStateRequest.ANY_LEADER), leader -> nodes.ask(
                        leader,
                        WITH_DONE_COUNT,
                        new ReadShareGroupStateSummaryRequestData()
                                .setGroupId(key.groupId())
                                .setTopics(List.of(new ReadShareGroupStateSummaryRequestData.ReadStateSummaryData()
                                        .setTopicId(key.topicId())
                                        .setPartitions(List.of(new ReadShareGroupStateSummaryRequestData.PartitionData()
                                                .setPartition(key.partition())
                                                .setLeaderEpoch(ShareStateRequest.ANY_LEADER))))))
                .map(answer -> {
                    var result = ((ReadShareGroupStateSummaryResponseData) answer)
                            .results()
                            .get(0)
                            .partitions()
                            .get(0);
                    return new ShareStateAnswer(
                            Errors.forCode(result.errorCode()),
                            String.valueOf(result.errorMessage()),
                            result.stateEpoch(),
                            result.leaderEpoch(),
                            new SavedShare(result.startOffset(), result.deliveryCompleteCount(), List.of()));
                }));
    }

    public Future<ShareStateAnswer> write(ShareKey key, int stateEpoch, int leaderEpoch, SavedShare changes) {
        return at(key, new ShareStateRequest.Write(key, stateEpoch, leaderEpoch, changes), leader -> nodes.ask(
                        leader,
                        WITH_DONE_COUNT,
                        new WriteShareGroupStateRequestData()
                                .setGroupId(key.groupId())
                                .setTopics(List.of(new WriteShareGroupStateRequestData.WriteStateData()
                                        .setTopicId(key.topicId())
                                        .setPartitions(List.of(new WriteShareGroupStateRequestData.PartitionData()
                                                .setPartition(key.partition())
                                                .setStateEpoch(stateEpoch)
                                                .setLeaderEpoch(leaderEpoch)
                                                .setStartOffset(changes.startOffset())
                                                .setDeliveryCompleteCount(changes.doneCount())
                                                .setStateBatches(changes.batches().stream()
                                                        .map(it -> it.tag(
                                                                        new WriteShareGroupStateRequestData
                                                                                .StateBatch())
                                                                .setFirstOffset(it.first())
                                                                .setLastOffset(it.last())
                                                                .setDeliveryState(it.state()
                                                                        .code())
                                                                .setDeliveryCount((short) it.deliveries()))
                                                        .toList()))))))
                .map(answer -> {
                    var result = ((WriteShareGroupStateResponseData) answer)
                            .results()
                            .get(0)
                            .partitions()
                            .get(0);
                    return ShareStateAnswer.refused(Errors.forCode(result.errorCode()));
                }));
    }

    public Future<ShareStateAnswer> delete(ShareKey key) {
        return at(key, new ShareStateRequest.Delete(key), leader -> nodes.ask(
                        leader,
                        FIRST_VERSION,
                        new DeleteShareGroupStateRequestData()
                                .setGroupId(key.groupId())
                                .setTopics(List.of(new DeleteShareGroupStateRequestData.DeleteStateData()
                                        .setTopicId(key.topicId())
                                        .setPartitions(List.of(new DeleteShareGroupStateRequestData.PartitionData()
                                                .setPartition(key.partition()))))))
                .map(answer -> {
                    var result = ((DeleteShareGroupStateResponseData) answer)
                            .results()
                            .get(0)
                            .partitions()
                            .get(0);
                    return ShareStateAnswer.refused(Errors.forCode(result.errorCode()));
                }));
    }

    /**
     * Deletes the state of partitions that a group no longer reads. A failure is only logged, because leftover state
     * does no harm.
     */
    public Future<Void> deleteAll(String groupId, Collection<PartitionId> partitions) {
        List<Future<?>> deleted = new ArrayList<>();
        partitions.forEach(
                partition -> deleted.add(delete(new ShareKey(groupId, partition.topicId(), partition.partition()))
                        .onSuccess(answer -> {
                            if (answer.error() != Errors.NONE) {
                                LOG.info(
                                        "group={} partition={}: could not delete the state: {}",
                                        groupId,
                                        partition,
                                        answer.error());
                            }
                        })));
        return Future.all(deleted).mapEmpty();
    }

    private interface RemoteCall {
        Future<ShareStateAnswer> ask(int leader);
    }

    private Future<ShareStateAnswer> at(ShareKey key, ShareStateRequest request, RemoteCall remoteCall) {
        Optional<TopicImage> topic = topic();
        int leader = topic.map(it -> leader(it, key)).orElse(-1);
        if (topic.isEmpty() || leader < 0) {
            return refused(Errors.COORDINATOR_NOT_AVAILABLE);
        }
        return leader == nodeId
                ? askHere(topic.get(), key, request)
                : remoteCall.ask(leader).otherwise(lost -> ShareStateAnswer.refused(Errors.COORDINATOR_NOT_AVAILABLE));
    }

    private static Future<ShareStateAnswer> refused(Errors error) {
        return Future.succeededFuture(ShareStateAnswer.refused(error));
    }

    private Optional<TopicImage> topic() {
        return metadata.image().topic(Topic.SHARE_GROUP_STATE_TOPIC_NAME).filter(topic -> !topic.partitions()
                .isEmpty());
    }

    private static int leader(TopicImage topic, ShareKey key) {
        return topic.partitions().get(key.home(topic.partitions().size())).leader();
    }

    /** Returns true if the same request may succeed later. */
    public static boolean isRetriable(Errors error) {
        return error == Errors.COORDINATOR_NOT_AVAILABLE
                || error == Errors.COORDINATOR_LOAD_IN_PROGRESS
                || error == Errors.NOT_COORDINATOR
                || error == Errors.UNKNOWN_SERVER_ERROR;
    }
}
