// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.cluster;

import io.tailrace.broker.api.Answer;
import io.tailrace.broker.api.Permissions;
import io.tailrace.broker.controller.ControllerClient;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.metadata.ControllerReply.Done;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.Outcome;
import io.vertx.core.Future;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The checks that AddRaftVoter and RemoveRaftVoter share: authorization and the cluster id. */
record VoteRequests(MetadataView metadata, ControllerClient controller, Authorizer authorizer) {

    /**
     * @param clusterId null to skip the check
     * @param votes true to add the node's vote, false to remove it
     */
    Future<Outcome> ask(
            RequestContext context,
            @Nullable String clusterId,
            int node,
            Uuid directory,
            boolean votes,
            long timeoutMs) {
        if (!new Permissions(authorizer, context).onCluster(AclOperation.ALTER)) {
            return Future.succeededFuture(Answer.refused(Errors.CLUSTER_AUTHORIZATION_FAILED));
        }
        if (clusterId != null && !clusterId.equals(metadata.image().clusterId())) {
            return Future.succeededFuture(Answer.refused(Errors.INCONSISTENT_CLUSTER_ID));
        }
        return controller
                .setVote(node, directory.toString(), votes, timeoutMs)
                .map(reply -> Answer.of(reply, Done.class, Done::outcome, refused -> refused));
    }
}
