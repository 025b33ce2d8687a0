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
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData.InitializeStateData;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData.PartitionData;
import org.apache.kafka.common.message.InitializeShareGroupStateResponseData;
import org.apache.kafka.common.message.InitializeShareGroupStateResponseData.InitializeStateResult;
import org.apache.kafka.common.message.InitializeShareGroupStateResponseData.PartitionResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * InitializeShareGroupState, key 83, version 0: sets or resets the start offsets of a share group. Sent between nodes.
 */
public record InitializeShareGroupStateApi(ShareStates states, Authorizer authorizer)
        implements KafkaApi<InitializeShareGroupStateRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.INITIALIZE_SHARE_GROUP_STATE;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, InitializeShareGroupStateRequestData request) {
        ShareStateAccess asker = new ShareStateAccess(states, authorizer, context);
        InitializeShareGroupStateResponseData response = new InitializeShareGroupStateResponseData();
        List<Future<?>> answers = new ArrayList<>();
        for (InitializeStateData topic : request.topics()) {
            InitializeStateResult results = new InitializeStateResult().setTopicId(topic.topicId());
            response.results().add(results);
            for (PartitionData asked : topic.partitions()) {
                ShareKey key = new ShareKey(request.groupId(), topic.topicId(), asked.partition());
                PartitionResult result = new PartitionResult().setPartition(asked.partition());
                results.partitions().add(result);
                answers.add(
                        asker.ask(key, new ShareStateRequest.Initialise(key, asked.stateEpoch(), asked.startOffset()))
                                .onSuccess(answer -> fill(result, answer)));
            }
        }
        return Future.all(answers).map(response);
    }

    private static void fill(PartitionResult result, ShareStateAnswer answer) {
        result.setErrorCode(answer.error().code()).setErrorMessage(ShareStateAccess.message(answer));
    }
}
