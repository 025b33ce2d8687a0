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
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData.PartitionData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData.ReadStateSummaryData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryResponseData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryResponseData.PartitionResult;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryResponseData.ReadStateSummaryResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * ReadShareGroupStateSummary, key 87, versions 0 and 1: returns the start offsets of a share group. Sent between nodes.
 */
public record ReadShareGroupStateSummaryApi(ShareStates states, Authorizer authorizer)
        implements KafkaApi<ReadShareGroupStateSummaryRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.READ_SHARE_GROUP_STATE_SUMMARY;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, ReadShareGroupStateSummaryRequestData request) {
        ShareStateAccess asker = new ShareStateAccess(states, authorizer, context);
        ReadShareGroupStateSummaryResponseData response = new ReadShareGroupStateSummaryResponseData();
        List<Future<?>> answers = new ArrayList<>();
        for (ReadStateSummaryData topic : request.topics()) {
            ReadStateSummaryResult results = new ReadStateSummaryResult().setTopicId(topic.topicId());
            response.results().add(results);
            for (PartitionData asked : topic.partitions()) {
                ShareKey key = new ShareKey(request.groupId(), topic.topicId(), asked.partition());
                PartitionResult result = new PartitionResult().setPartition(asked.partition());
                results.partitions().add(result);
                answers.add(asker.ask(key, new ShareStateRequest.Read(key, ShareStateRequest.ANY_LEADER))
                        .onSuccess(answer -> fill(result, answer)));
            }
        }
        return Future.all(answers).map(response);
    }

    private static void fill(PartitionResult result, ShareStateAnswer answer) {
        result.setErrorCode(answer.error().code()).setErrorMessage(ShareStateAccess.message(answer));
        if (answer.error() == Errors.NONE) {
            result.setStateEpoch(answer.stateEpoch())
                    .setLeaderEpoch(answer.leaderEpoch())
                    .setStartOffset(answer.saved().startOffset())
                    .setDeliveryCompleteCount(answer.saved().doneCount());
        }
    }
}
