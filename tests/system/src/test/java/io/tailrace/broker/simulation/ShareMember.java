// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.vertx.core.Future;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgePartition;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgeTopic;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgementBatch;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;

/** The member of a share group. It must get each record, and none again after the group has accepted it. */
final class ShareMember implements CheckingClient {

    static final String GROUP = "workers";

    private static final String MEMBER = "worker";
    private static final String ACTIVITY = "share acknowledgements";
    private static final byte ACCEPT = 1;
    private static final int CLOSING_EPOCH = -1;

    private final Workload workload;
    private final SimCluster cluster;
    private final Client client;
    private final Map<TopicPartition, BitSet> delivered = new HashMap<>();
    private final Map<TopicPartition, BitSet> accepted = new HashMap<>();
    private int memberEpoch;

    ShareMember(Workload workload, SimCluster cluster) {
        this.workload = workload;
        this.cluster = cluster;
        this.client = new Client(cluster);
        workload.expect(ACTIVITY);
        for (TopicPartition partition : Plan.partitions(Plan.EVENTS)) {
            delivered.put(partition, new BitSet());
            accepted.put(partition, new BitSet());
        }
    }

    @Override
    public Future<?> run() {
        return client.repeat(workload::isRunning, () -> step(Plan.partitions(Plan.EVENTS)));
    }

    private Future<?> step(List<TopicPartition> partitions) {
        ShareGroupHeartbeatRequestData request = new ShareGroupHeartbeatRequestData()
                .setGroupId(GROUP)
                .setMemberId(MEMBER)
                .setMemberEpoch(memberEpoch)
                .setSubscribedTopicNames(List.of(Plan.EVENTS));
        return client.sendToCoordinator(
                        CoordinatorType.GROUP, GROUP, request, 1, ShareGroupHeartbeatResponseData::errorCode)
                .compose(response -> {
                    memberEpoch = response.errorCode() == 0 ? response.memberEpoch() : 0;
                    return fetch(client.pick(partitions));
                });
    }

    static ShareFetchRequestData fetchRequest(Uuid topicId, TopicPartition partition, String member) {
        FetchTopic topic = new FetchTopic().setTopicId(topicId);
        topic.partitions().add(new FetchPartition().setPartitionIndex(partition.partition()));
        ShareFetchRequestData request = new ShareFetchRequestData()
                .setGroupId(GROUP)
                .setMemberId(member)
                .setMaxWaitMs(100)
                .setMinBytes(1)
                .setMaxBytes(1 << 20)
                .setMaxRecords(500)
                .setBatchSize(500);
        request.topics().add(topic);
        return request;
    }

    /** Opens a session with one fetch, and closes it with the acknowledgement. */
    private Future<?> fetch(TopicPartition partition) {
        Uuid topicId = cluster.image().topic(Plan.EVENTS).orElseThrow().id();
        return client.<ShareFetchResponseData>sendToLeader(
                        partition, fetchRequest(topicId, partition, MEMBER), 1, ShareMember::errorOf)
                .compose(response -> errorOf(response) != 0
                        ? Future.succeededFuture()
                        : accept(topicId, partition, only(response).acquiredRecords()));
    }

    private static ShareFetchResponseData.PartitionData only(ShareFetchResponseData response) {
        return response.responses().iterator().next().partitions().getFirst();
    }

    static int errorOf(ShareFetchResponseData response) {
        return response.errorCode() != 0 ? response.errorCode() : only(response).errorCode();
    }

    private Future<?> accept(Uuid topicId, TopicPartition partition, List<AcquiredRecords> ranges) {
        BitSet offsets = new BitSet();
        AcknowledgePartition acknowledged = new AcknowledgePartition().setPartitionIndex(partition.partition());
        for (AcquiredRecords range : ranges) {
            offsets.set(Math.toIntExact(range.firstOffset()), Math.toIntExact(range.lastOffset() + 1));
            acknowledged
                    .acknowledgementBatches()
                    .add(new AcknowledgementBatch()
                            .setFirstOffset(range.firstOffset())
                            .setLastOffset(range.lastOffset())
                            .setAcknowledgeTypes(List.of(ACCEPT)));
        }
        if (offsets.intersects(accepted.get(partition))) {
            workload.scheduler().violation("REDELIVERY: " + ranges + " of " + partition + " were accepted before");
        }
        delivered.get(partition).or(offsets);
        if (offsets.isEmpty()) {
            return Future.succeededFuture();
        }
        AcknowledgeTopic topic = new AcknowledgeTopic().setTopicId(topicId);
        topic.partitions().add(acknowledged);
        ShareAcknowledgeRequestData request = new ShareAcknowledgeRequestData()
                .setGroupId(GROUP)
                .setMemberId(MEMBER)
                .setShareSessionEpoch(CLOSING_EPOCH);
        request.topics().add(topic);
        ToIntFunction<ShareAcknowledgeResponseData> error = response -> response.errorCode() != 0
                ? response.errorCode()
                : response.responses().iterator().next().partitions().getFirst().errorCode();
        return client.sendToLeader(partition, request, 1, error).onSuccess(response -> {
            if (error.applyAsInt(response) == 0) {
                accepted.get(partition).or(offsets);
                workload.onSuccess(ACTIVITY);
            }
        });
    }

    @Override
    public Future<?> verify() {
        return client.repeat(() -> !incomplete().isEmpty(), () -> step(incomplete()));
    }

    private List<TopicPartition> incomplete() {
        return Plan.partitions(Plan.EVENTS).stream()
                .filter(partition -> !hasAll(partition))
                .toList();
    }

    private boolean hasAll(TopicPartition partition) {
        return workload.consumed(partition).keySet().stream()
                .allMatch(offset -> delivered.get(partition).get(offset.intValue()));
    }
}
