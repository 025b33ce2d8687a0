// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.group;

import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.group.GroupAnswer;
import io.tailrace.cluster.group.GroupRequest;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * The steps that all APIs for describing groups share. It checks authorization, asks each coordinator, orders the descriptions,
 * and adds the authorised operations.
 */
public record GroupDescriptions(GroupCoordinators groups, Authorizer authorizer) {

    private static final List<AclOperation> ON_GROUP = List.of(
            AclOperation.READ,
            AclOperation.DESCRIBE,
            AclOperation.DELETE,
            AclOperation.DESCRIBE_CONFIGS,
            AclOperation.ALTER_CONFIGS);

    /**
     * One kind of group.
     *
     * @param isOff whether the cluster has no such groups, so that each id is refused with UNSUPPORTED_VERSION
     * @param request asks for the group of an id
     * @param answer the class of the answer
     * @param found describes the group of an id
     * @param refused describes why there is no description
     */
    public record Kind<A extends GroupAnswer, D>(
            boolean isOff,
            Function<String, GroupRequest> request,
            Class<A> answer,
            BiFunction<String, A, D> found,
            BiFunction<String, Errors, D> refused) {}

    public <A extends GroupAnswer, D> Future<List<D>> describe(
            RequestContext context, List<String> groupIds, Kind<A, D> kind) {
        List<Future<D>> described = new ArrayList<>(groupIds.size());
        groupIds.forEach(groupId -> described.add(describe(context, groupId, kind)));
        return Future.all(described).map(all -> all.list());
    }

    private <A extends GroupAnswer, D> Future<D> describe(RequestContext context, String groupId, Kind<A, D> kind) {
        if (kind.isOff()) {
            return Future.succeededFuture(kind.refused().apply(groupId, Errors.UNSUPPORTED_VERSION));
        }
        if (!authorizer.allows(context, AclOperation.DESCRIBE, ResourceType.GROUP, groupId)) {
            return Future.succeededFuture(kind.refused().apply(groupId, Errors.GROUP_AUTHORIZATION_FAILED));
        }
        return groups.ask(kind.request().apply(groupId))
                .map(reply ->
                        reply.map(kind.answer(), answer -> kind.found().apply(groupId, answer), error -> kind.refused()
                                .apply(groupId, error)));
    }

    /** What the caller may do to a group, as a bit for each operation; the least integer if it did not ask. */
    public int operations(RequestContext context, String groupId, boolean asked) {
        if (!asked) {
            return Integer.MIN_VALUE;
        }
        int bits = 0;
        for (AclOperation operation : ON_GROUP) {
            bits |= authorizer.allows(context, operation, ResourceType.GROUP, groupId) ? 1 << operation.code() : 0;
        }
        return bits;
    }
}
