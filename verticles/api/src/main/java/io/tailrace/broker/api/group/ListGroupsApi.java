// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.group;

import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.bus.GroupReply;
import io.tailrace.cluster.group.AdminRequest;
import io.tailrace.cluster.group.AdminRequest.Listed;
import io.vertx.core.Future;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;

/**
 * ListGroups, key 16, versions 0 to 5.
 *
 * <p>Lists the groups that this node coordinates; clients ask every node. Version 4 adds states and their filter (KIP-518),
 * version 5 types and theirs (KIP-848); both filters ignore case. While a partition loads, the response is
 * COORDINATOR_LOAD_IN_PROGRESS rather than a partial list. A client without DESCRIBE on the cluster sees the groups that it may
 * describe.
 */
public record ListGroupsApi(GroupCoordinators groups, Authorizer authorizer)
        implements KafkaApi<ListGroupsRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.LIST_GROUPS;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, ListGroupsRequestData request) {
        AdminRequest.ListGroups list =
                new AdminRequest.ListGroups(lower(request.statesFilter()), lower(request.typesFilter()));
        return groups.askAll(list).map(replies -> response(context, replies));
    }

    private static Set<String> lower(List<String> names) {
        return names.stream().map(name -> name.toLowerCase(Locale.ROOT)).collect(Collectors.toUnmodifiableSet());
    }

    private ListGroupsResponseData response(RequestContext context, List<GroupReply> replies) {
        boolean all = authorizer.has(context, AclOperation.DESCRIBE, ResourceType.CLUSTER, Resource.CLUSTER_NAME);
        ListGroupsResponseData response = new ListGroupsResponseData();
        for (GroupReply reply : replies) {
            Errors error = reply.map(
                    Listed.class,
                    listed -> {
                        add(response, listed, context, all);
                        return Errors.NONE;
                    },
                    refusal -> refusal);
            // A partition that moved away meanwhile is listed by its new coordinator.
            if (error != Errors.NONE && error != Errors.NOT_COORDINATOR) {
                return new ListGroupsResponseData().setErrorCode(error.code());
            }
        }
        return response;
    }

    private void add(ListGroupsResponseData response, Listed listed, RequestContext context, boolean all) {
        for (AdminRequest.Listing group : listed.groups()) {
            if (all || authorizer.has(context, AclOperation.DESCRIBE, ResourceType.GROUP, group.groupId())) {
                response.groups()
                        .add(new ListedGroup()
                                .setGroupId(group.groupId())
                                .setProtocolType(group.protocolType())
                                .setGroupState(group.state())
                                // Kafka's coordinator returns it in lower case; clients change the case when they print
                                // it.
                                .setGroupType(group.type().toLowerCase(Locale.ROOT)));
            }
        }
    }
}
