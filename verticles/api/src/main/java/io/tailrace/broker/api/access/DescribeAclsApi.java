// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.access;

import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.access.Acl;
import io.tailrace.cluster.access.AclFilter;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Future;
import java.util.Optional;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;

/**
 * DescribeAcls, key 29, versions 1 to 3 (KIP-140, KIP-290): returns the ACLs that match a filter.
 *
 * @param hasRules true if this node has an authorizer
 */
public record DescribeAclsApi(MetadataView metadata, Authorizer authorizer, boolean hasRules)
        implements KafkaApi<DescribeAclsRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.DESCRIBE_ACLS;
    }

    @Override
    public Future<DescribeAclsResponseData> handle(RequestContext context, DescribeAclsRequestData request) {
        Errors refusal = AclChecks.refusal(hasRules, authorizer, context, AclOperation.DESCRIBE);
        if (refusal != Errors.NONE) {
            return Future.succeededFuture(new DescribeAclsResponseData()
                    .setErrorCode(refusal.code())
                    .setErrorMessage(AclChecks.message(refusal)));
        }
        AclFilter filter = new AclFilter(
                ResourceType.fromCode(request.resourceTypeFilter()),
                PatternType.fromCode(request.patternTypeFilter()),
                Optional.ofNullable(request.resourceNameFilter()),
                Optional.ofNullable(request.principalFilter()),
                Optional.ofNullable(request.hostFilter()),
                AclOperation.fromCode(request.operation()),
                AclPermissionType.fromCode(request.permissionType()));
        return Future.succeededFuture(new DescribeAclsResponseData()
                .setResources(DescribeAclsResponse.aclsResources(metadata.image().access().acls().stream()
                        .filter(filter::matches)
                        .sorted(Acl.ORDER)
                        .map(Acl::binding)
                        .toList())));
    }
}
