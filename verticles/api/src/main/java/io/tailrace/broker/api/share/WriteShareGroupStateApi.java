// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.share;

import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.broker.share.ShareStates;
import io.tailrace.cluster.share.SavedShare;
import io.tailrace.cluster.share.ShareKey;
import io.tailrace.cluster.share.ShareStateAnswer;
import io.tailrace.cluster.share.ShareStateRequest;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData.PartitionData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData.WriteStateData;
import org.apache.kafka.common.message.WriteShareGroupStateResponseData;
import org.apache.kafka.common.message.WriteShareGroupStateResponseData.PartitionResult;
import org.apache.kafka.common.message.WriteShareGroupStateResponseData.WriteStateResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * WriteShareGroupState, key 85, versions 0 and 1: the leader of a partition saves the progress of a share group. Sent
 * between nodes.
 */
public record WriteShareGroupStateApi(ShareStates states, Authorizer authorizer)
        implements KafkaApi<WriteShareGroupStateRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.WRITE_SHARE_GROUP_STATE;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, WriteShareGroupStateRequestData request) {
        ShareStateAccess asker = new ShareStateAccess(states, authorizer, context);
        WriteShareGroupStateResponseData response = new WriteShareGroupStateResponseData();
        List<Future<?>> answers = new ArrayList<>();
        for (WriteStateData topic : request.topics()) {
            WriteStateResult results = new WriteStateResult().setTopicId(topic.topicId());
            response.results().add(results);
            for (PartitionData asked : topic.partitions()) {
                ShareKey key = new ShareKey(request.groupId(), topic.topicId(), asked.partition());
                PartitionResult result = new PartitionResult().setPartition(asked.partition());
                results.partitions().add(result);
                answers.add(asker.ask(
                                key,
                                new ShareStateRequest.Write(key, asked.stateEpoch(), asked.leaderEpoch(), news(asked)))
                        .onSuccess(answer -> fill(result, answer)));
            }
        }
        return Future.all(answers).map(response);
    }

    private static SavedShare news(PartitionData asked) {
        return new SavedShare(
                asked.startOffset(),
                0,
                asked.stateBatches().stream()
                        .map(it -> SavedShare.StateBatch.of(
                                it.firstOffset(), it.lastOffset(), it.deliveryState(), it.deliveryCount(), it))
                        .toList());
    }

    private static void fill(PartitionResult result, ShareStateAnswer answer) {
        result.setErrorCode(answer.error().code()).setErrorMessage(ShareStateAccess.message(answer));
    }
}
