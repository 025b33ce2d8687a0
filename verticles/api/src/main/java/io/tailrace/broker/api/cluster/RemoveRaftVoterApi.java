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
import org.apache.kafka.common.message.RemoveRaftVoterRequestData;
import org.apache.kafka.common.message.RemoveRaftVoterResponseData;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * RemoveRaftVoter (key 81, version 0; KIP-853): demotes a voter of the metadata log to an observer. To remove a node
 * permanently, use UnregisterBroker, which also promotes a replacement.
 */
public final class RemoveRaftVoterApi implements KafkaApi<RemoveRaftVoterRequestData> {

    /** The request has no timeout, so this is the Java admin client's default request timeout. */
    private static final long TIMEOUT_MS = 30_000;

    private final VoteRequests votes;

    public RemoveRaftVoterApi(MetadataView metadata, ControllerClient controller, Authorizer authorizer) {
        this.votes = new VoteRequests(metadata, controller, authorizer);
    }

    @Override
    public ApiKeys key() {
        return ApiKeys.REMOVE_RAFT_VOTER;
    }

    @Override
    public Future<RemoveRaftVoterResponseData> handle(RequestContext context, RemoveRaftVoterRequestData request) {
        return votes.ask(context, request.clusterId(), request.voterId(), request.voterDirectoryId(), false, TIMEOUT_MS)
                .map(RemoveRaftVoterApi::response);
    }

    private static RemoveRaftVoterResponseData response(Outcome outcome) {
        return new RemoveRaftVoterResponseData()
                .setErrorCode(outcome.error().code())
                .setErrorMessage(Answer.message(outcome));
    }
}
