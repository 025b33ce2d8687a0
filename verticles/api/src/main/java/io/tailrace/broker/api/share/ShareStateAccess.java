// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.share;

import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.broker.share.ShareStates;
import io.tailrace.cluster.share.ShareKey;
import io.tailrace.cluster.share.ShareStateAnswer;
import io.tailrace.cluster.share.ShareStateRequest;
import io.vertx.core.Future;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/** Passes one request about the state of share groups to this node's coordinator, if the sender has CLUSTER_ACTION. */
final class ShareStateAccess {

    private final ShareStates states;
    private final boolean allowed;

    ShareStateAccess(ShareStates states, Authorizer authorizer, RequestContext context) {
        this.states = states;
        this.allowed =
                authorizer.allows(context, AclOperation.CLUSTER_ACTION, ResourceType.CLUSTER, Resource.CLUSTER_NAME);
    }

    Future<ShareStateAnswer> ask(ShareKey key, ShareStateRequest request) {
        return allowed
                ? states.askHere(key, request)
                : Future.succeededFuture(ShareStateAnswer.refused(Errors.CLUSTER_AUTHORIZATION_FAILED));
    }

    static @Nullable String message(ShareStateAnswer answer) {
        return answer.error() == Errors.NONE ? null : answer.message();
    }
}
