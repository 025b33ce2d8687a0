// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.share;

import io.tailrace.cluster.share.Acknowledgement;
import io.tailrace.cluster.share.AcquiredRecords;
import io.tailrace.cluster.share.FoundBatch;
import io.tailrace.cluster.share.SavedShare;
import io.tailrace.cluster.share.ShareLimits;
import io.tailrace.cluster.share.SharePartition;
import io.tailrace.gateway.access.Visitor;
import io.tailrace.gateway.kafka.KafkaApis;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** A cluster of one partition with some records, as members of a share group see it. One event loop. */
final class ShareGroupTwin implements KafkaApis {

    static final Uuid TOPIC = new Uuid(1, 2);

    private final SharePartition partition = new SharePartition(SavedShare.startingAt(0));
    private final int records;

    /** Of the sessions, by member. */
    private final Map<String, Integer> nextEpochs = new HashMap<>();

    /** Members that have left. */
    final List<String> left = new ArrayList<>();

    /** The node that got the last acknowledgement. */
    volatile int acknowledgedAt;

    volatile Compression compression = Compression.NONE;

    /** The value at each offset. */
    volatile IntFunction<String> values = offset -> "v" + offset;

    /** If set, this node leads a further partition that is empty, and lets each fetch wait on this instance's timer. */
    volatile Map.Entry<Integer, Vertx> idleNode;

    ShareGroupTwin(int records) {
        this.records = records;
    }

    /** The next answer finds no session. */
    void forgetSessions() {
        nextEpochs.clear();
    }

    @Override
    public Future<ApiMessage> ask(Visitor visitor, short version, ApiMessage request) {
        return Future.succeededFuture(
                switch (request) {
                    case ShareGroupHeartbeatRequestData it -> heartbeat(it);
                    case ShareFetchRequestData it -> fetch(it);
                    case ShareAcknowledgeRequestData it -> acknowledge(it);
                    default -> new FindCoordinatorResponseData();
                });
    }

    @Override
    public Future<ApiMessage> askNode(int node, Visitor visitor, short version, ApiMessage request) {
        if (idleNode != null && idleNode.getKey() == node && request instanceof ShareFetchRequestData fetch) {
            return idleNode.getValue()
                    .timer(Math.max(1, fetch.maxWaitMs() / 100))
                    .map(new ShareFetchResponseData());
        }
        if (request instanceof ShareAcknowledgeRequestData) {
            acknowledgedAt = node;
            // The response comes in a later task, so that further answers can wait for it.
            Promise<Void> later = Promise.promise();
            Vertx.currentContext().runOnContext(later::complete);
            return ask(visitor, version, request)
                    .compose(response -> later.future().map(response));
        }
        return ask(visitor, version, request);
    }

    private ApiMessage heartbeat(ShareGroupHeartbeatRequestData request) {
        if (request.memberEpoch() < 0) {
            left.add(request.memberId());
        }
        ShareGroupHeartbeatResponseData.Assignment all = new ShareGroupHeartbeatResponseData.Assignment()
                .setTopicPartitions(List.of(new ShareGroupHeartbeatResponseData.TopicPartitions()
                        .setTopicId(TOPIC)
                        .setPartitions(idleNode == null ? List.of(0) : List.of(0, 1))));
        return new ShareGroupHeartbeatResponseData()
                .setMemberEpoch(1)
                .setHeartbeatIntervalMs(5_000)
                .setAssignment(all);
    }

    private ApiMessage fetch(ShareFetchRequestData request) {
        nextEpochs.put(request.memberId(), 1);
        ShareFetchResponseData.PartitionData data =
                new ShareFetchResponseData.PartitionData().setRecords(MemoryRecords.EMPTY);
        if (request.maxRecords() > 0 && partition.nextOffset() < records) {
            List<AcquiredRecords> acquired = partition.acquire(
                    request.memberId(),
                    partition.nextOffset(),
                    List.of(new FoundBatch(0, records - 1L, true)),
                    request.maxRecords(),
                    true,
                    ShareLimits.DEFAULT,
                    0);
            SimpleRecord[] all = new SimpleRecord[records];
            for (int i = 0; i < records; i++) {
                all[i] = new SimpleRecord(1, null, values.apply(i).getBytes(StandardCharsets.UTF_8));
            }
            data.setRecords(MemoryRecords.withRecords(compression, all))
                    .setAcquiredRecords(acquired.stream()
                            .map(it -> new ShareFetchResponseData.AcquiredRecords()
                                    .setFirstOffset(it.first())
                                    .setLastOffset(it.last())
                                    .setDeliveryCount((short) it.deliveries()))
                            .toList());
        }
        ShareFetchResponseData response = new ShareFetchResponseData().setAcquisitionLockTimeoutMs(30_000);
        response.responses()
                .add(new ShareFetchResponseData.ShareFetchableTopicResponse()
                        .setTopicId(TOPIC)
                        .setPartitions(List.of(data)));
        return response;
    }

    private ApiMessage acknowledge(ShareAcknowledgeRequestData request) {
        Integer expected = nextEpochs.get(request.memberId());
        if (expected == null || (request.shareSessionEpoch() >= 0 && request.shareSessionEpoch() != expected)) {
            return new ShareAcknowledgeResponseData().setErrorCode(Errors.SHARE_SESSION_NOT_FOUND.code());
        }
        nextEpochs.put(request.memberId(), expected + 1);
        ShareAcknowledgeResponseData response = new ShareAcknowledgeResponseData();
        request.topics().forEach(topic -> topic.partitions().forEach(said -> {
            List<Acknowledgement> all = new ArrayList<>();
            said.acknowledgementBatches()
                    .forEach(it ->
                            all.addAll(Acknowledgement.of(it.firstOffset(), it.lastOffset(), it.acknowledgeTypes())
                                    .orElseThrow()));
            Errors error = partition.acknowledge(request.memberId(), all, ShareLimits.DEFAULT, 0);
            response.responses()
                    .add(new ShareAcknowledgeResponseData.ShareAcknowledgeTopicResponse()
                            .setTopicId(topic.topicId())
                            .setPartitions(List.of(new ShareAcknowledgeResponseData.PartitionData()
                                    .setPartitionIndex(said.partitionIndex())
                                    .setErrorCode(error.code()))));
        }));
        if (request.shareSessionEpoch() < 0) {
            partition.release(request.memberId(), ShareLimits.DEFAULT, 0);
        }
        return response;
    }
}
