// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.group;

import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.broker.share.ShareStates;
import io.tailrace.cluster.group.AdminRequest;
import io.tailrace.cluster.group.AdminRequest.Done;
import io.tailrace.cluster.group.consumer.PartitionId;
import io.tailrace.cluster.group.share.ShareOffsetsAnswer;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResultCollection;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * DeleteGroups, key 42, versions 0 to 3.
 *
 * <p>Deletes empty groups and their offsets. Each group has its own result, from version 3 on with a message. A group
 * that is named twice is answered once. The empty group id may have offsets, and is deleted like any other.
 */
public record DeleteGroupsApi(GroupCoordinators groups, ShareStates shares, Authorizer authorizer)
        implements KafkaApi<DeleteGroupsRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.DELETE_GROUPS;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, DeleteGroupsRequestData request) {
        List<Future<DeletableGroupResult>> deleted = new ArrayList<>();
        for (String groupId : new LinkedHashSet<>(request.groupsNames())) {
            deleted.add(delete(context, groupId));
        }
        return Future.all(deleted).map(all -> {
            DeletableGroupResultCollection results = new DeletableGroupResultCollection();
            all.<DeletableGroupResult>list().forEach(results::add);
            return new DeleteGroupsResponseData().setResults(results);
        });
    }

    private Future<DeletableGroupResult> delete(RequestContext context, String groupId) {
        if (!authorizer.allows(context, AclOperation.DELETE, ResourceType.GROUP, groupId)) {
            return Future.succeededFuture(result(groupId, Errors.GROUP_AUTHORIZATION_FAILED));
        }
        return shared(context, groupId).compose(partitions -> groups.ask(new AdminRequest.Delete(groupId))
                .compose(reply -> reply.map(
                        Done.class,
                        done -> (done.error() == Errors.NONE
                                        ? shares.deleteAll(groupId, partitions)
                                        : Future.succeededFuture())
                                .map(result(groupId, done.error()).setErrorMessage(done.message())),
                        error -> Future.succeededFuture(result(groupId, error)))));
    }

    /** Returns the partitions whose share state must be deleted with the group. Empty unless it is a share group. */
    private Future<Set<PartitionId>> shared(RequestContext context, String groupId) {
        return groups.ask(context, groupId, new DescribeShareGroupOffsetsRequestData())
                .map(reply -> reply.map(
                        ShareOffsetsAnswer.class, ShareOffsetsAnswer::partitions, error -> Set.<PartitionId>of()));
    }

    private static DeletableGroupResult result(String groupId, Errors error) {
        return new DeletableGroupResult().setGroupId(groupId).setErrorCode(error.code());
    }
}
