// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.group;

import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.vertx.core.Future;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * DescribeGroups, key 15, versions 0 to 6.
 *
 * <p>Classic groups only. A missing group is in state Dead without an error before version 6, and GROUP_ID_NOT_FOUND
 * with a message from then on (KIP-1043). Members' metadata and assignments are returned only for a stable group.
 * Authorized operations from version 3, instance ids from version 4 on.
 */
public final class DescribeGroupsApi implements KafkaApi<DescribeGroupsRequestData> {

    /** Older versions describe an unknown group as Dead, without an error. */
    private static final short FIRST_WITH_ERROR = 6;

    private final GroupDescriptions descriptions;

    public DescribeGroupsApi(GroupCoordinators groups, Authorizer authorizer) {
        this.descriptions = new GroupDescriptions(groups, authorizer);
    }

    @Override
    public ApiKeys key() {
        return ApiKeys.DESCRIBE_GROUPS;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, DescribeGroupsRequestData request) {
        boolean operations = request.includeAuthorizedOperations() && context.apiVersion() >= 3;
        return descriptions
                .ask(
                        context,
                        request.groups(),
                        GroupType.CLASSIC,
                        DescribeGroupsApi::refused,
                        (groupId, group) -> complete(context, (DescribedGroup) group, operations))
                .map(described -> new DescribeGroupsResponseData().setGroups(described));
    }

    private DescribedGroup complete(RequestContext context, DescribedGroup group, boolean operations) {
        if (context.apiVersion() < FIRST_WITH_ERROR) {
            group.setErrorCode(Errors.NONE.code()).setErrorMessage(null);
        }
        boolean isThere = group.errorCode() == Errors.NONE.code();
        return group.setAuthorizedOperations(descriptions.operations(context, group.groupId(), operations && isThere));
    }

    private static DescribedGroup refused(String groupId, Errors error) {
        return new DescribedGroup().setGroupId(groupId).setErrorCode(error.code());
    }
}
