// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.cluster;

import io.tailrace.broker.api.Answer;
import io.tailrace.broker.controller.ControllerClient;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.Outcome;
import io.vertx.core.Future;
import org.apache.kafka.common.message.AddRaftVoterRequestData;
import org.apache.kafka.common.message.AddRaftVoterResponseData;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * AddRaftVoter (key 80, versions 0-1; KIP-853): promotes an observer of the metadata log to a voter.
 * {@code kafka-metadata-quorum.sh add-controller} reads the node's id and directory from its properties and
 * {@code meta.properties}.
 *
 * <p>The listeners in the request are ignored, because nodes know each other's cluster addresses. The response always
 * waits until the change is committed, even if a v1 request asks for an earlier one.
 */
public final class AddRaftVoterApi implements KafkaApi<AddRaftVoterRequestData> {

    private final VoteRequests votes;

    public AddRaftVoterApi(MetadataView metadata, ControllerClient controller, Authorizer authorizer) {
        this.votes = new VoteRequests(metadata, controller, authorizer);
    }

    @Override
    public ApiKeys key() {
        return ApiKeys.ADD_RAFT_VOTER;
    }

    @Override
    public Future<AddRaftVoterResponseData> handle(RequestContext context, AddRaftVoterRequestData request) {
        long timeoutMs = Answer.timeoutMs(request.timeoutMs());
        return votes.ask(context, request.clusterId(), request.voterId(), request.voterDirectoryId(), true, timeoutMs)
                .map(AddRaftVoterApi::response);
    }

    private static AddRaftVoterResponseData response(Outcome outcome) {
        return new AddRaftVoterResponseData()
                .setErrorCode(outcome.error().code())
                .setErrorMessage(Answer.message(outcome));
    }
}
