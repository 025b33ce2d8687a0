// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.cluster;

import io.tailrace.broker.api.Answer;
import io.tailrace.broker.api.Permissions;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.metadata.Outcome;
import io.vertx.core.Future;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.UnregisterControllerRequestData;
import org.apache.kafka.common.message.UnregisterControllerResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * UnregisterController (key 94, version 0; KIP-1312): {@code kafka-metadata-quorum.sh remove-controller --unregister}
 * sends it after RemoveRaftVoter. Nodes have no separate controller registration, so this only checks that the node no
 * longer votes.
 */
public record UnregisterControllerApi(Supplier<Future<QuorumState>> quorum, Authorizer authorizer)
        implements KafkaApi<UnregisterControllerRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.UNREGISTER_CONTROLLER;
    }

    @Override
    public Future<UnregisterControllerResponseData> handle(
            RequestContext context, UnregisterControllerRequestData request) {
        if (!new Permissions(authorizer, context).onCluster(AclOperation.ALTER)) {
            return Future.succeededFuture(response(Answer.refused(Errors.CLUSTER_AUTHORIZATION_FAILED)));
        }
        return quorum.get().map(state -> response(validate(state, request.controllerId())));
    }

    static Outcome validate(QuorumState state, int node) {
        if (isAmong(state.voters().stream(), node)) {
            return Outcome.refused(
                    Errors.INVALID_REQUEST,
                    "Node " + node + " votes in the metadata log. Take its vote first (kafka-metadata-quorum.sh"
                            + " remove-controller), or unregister the whole node (kafka-cluster.sh unregister).");
        }
        return isAmong(state.observers().stream(), node)
                ? Outcome.ok()
                : Outcome.refused(Errors.CONTROLLER_ID_NOT_REGISTERED, "No node " + node + " is registered.");
    }

    private static boolean isAmong(Stream<QuorumState.Member> members, int node) {
        return members.anyMatch(member -> member.nodeId() == node);
    }

    private static UnregisterControllerResponseData response(Outcome outcome) {
        return new UnregisterControllerResponseData()
                .setErrorCode(outcome.error().code())
                .setErrorMessage(Answer.message(outcome));
    }
}
