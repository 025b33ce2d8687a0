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
import org.apache.kafka.common.message.DeleteShareGroupStateRequestData;
import org.apache.kafka.common.message.DeleteShareGroupStateRequestData.DeleteStateData;
import org.apache.kafka.common.message.DeleteShareGroupStateRequestData.PartitionData;
import org.apache.kafka.common.message.DeleteShareGroupStateResponseData;
import org.apache.kafka.common.message.DeleteShareGroupStateResponseData.DeleteStateResult;
import org.apache.kafka.common.message.DeleteShareGroupStateResponseData.PartitionResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * DeleteShareGroupState, key 86, version 0: deletes the state of a share group in these partitions. Sent between nodes.
 */
public record DeleteShareGroupStateApi(ShareStates states, Authorizer authorizer)
        implements KafkaApi<DeleteShareGroupStateRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.DELETE_SHARE_GROUP_STATE;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, DeleteShareGroupStateRequestData request) {
        ShareStateAccess asker = new ShareStateAccess(states, authorizer, context);
        DeleteShareGroupStateResponseData response = new DeleteShareGroupStateResponseData();
        List<Future<?>> answers = new ArrayList<>();
        for (DeleteStateData topic : request.topics()) {
            DeleteStateResult results = new DeleteStateResult().setTopicId(topic.topicId());
            response.results().add(results);
            for (PartitionData asked : topic.partitions()) {
                ShareKey key = new ShareKey(request.groupId(), topic.topicId(), asked.partition());
                PartitionResult result = new PartitionResult().setPartition(asked.partition());
                results.partitions().add(result);
                answers.add(
                        asker.ask(key, new ShareStateRequest.Delete(key)).onSuccess(answer -> fill(result, answer)));
            }
        }
        return Future.all(answers).map(response);
    }

    private static void fill(PartitionResult result, ShareStateAnswer answer) {
        result.setErrorCode(answer.error().code()).setErrorMessage(ShareStateAccess.message(answer));
    }
}
