// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.share;

import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.broker.share.ShareStates;
import io.tailrace.cluster.share.ShareKey;
import io.tailrace.cluster.share.ShareStateAnswer;
import io.tailrace.cluster.share.ShareStateRequest;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData.PartitionData;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData.ReadStateData;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData.PartitionResult;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData.ReadStateResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * ReadShareGroupState, key 84, version 0: the leader of a partition loads the delivery state of a share group. Sent
 * between nodes.
 */
public record ReadShareGroupStateApi(ShareStates states, Authorizer authorizer)
        implements KafkaApi<ReadShareGroupStateRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.READ_SHARE_GROUP_STATE;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, ReadShareGroupStateRequestData request) {
        ShareStateAccess asker = new ShareStateAccess(states, authorizer, context);
        ReadShareGroupStateResponseData response = new ReadShareGroupStateResponseData();
        List<Future<?>> answers = new ArrayList<>();
        for (ReadStateData topic : request.topics()) {
            ReadStateResult results = new ReadStateResult().setTopicId(topic.topicId());
            response.results().add(results);
            for (PartitionData asked : topic.partitions()) {
                ShareKey key = new ShareKey(request.groupId(), topic.topicId(), asked.partition());
                PartitionResult result = new PartitionResult().setPartition(asked.partition());
                results.partitions().add(result);
                answers.add(asker.ask(key, new ShareStateRequest.Read(key, asked.leaderEpoch()))
                        .onSuccess(answer -> fill(result, answer)));
            }
        }
        return Future.all(answers).map(response);
    }

    private static void fill(PartitionResult result, ShareStateAnswer answer) {
        result.setErrorCode(answer.error().code()).setErrorMessage(ShareStateAccess.message(answer));
        if (answer.error() == Errors.NONE) {
            result.setStateEpoch(answer.stateEpoch())
                    .setStartOffset(answer.saved().startOffset())
                    .setStateBatches(answer.saved().batches().stream()
                            .map(it -> it.tag(new ReadShareGroupStateResponseData.StateBatch())
                                    .setFirstOffset(it.first())
                                    .setLastOffset(it.last())
                                    .setDeliveryState(it.state().code())
                                    .setDeliveryCount((short) it.deliveries()))
                            .toList());
        }
    }
}
