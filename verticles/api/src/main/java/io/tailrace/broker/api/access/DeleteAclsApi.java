// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.access;

import io.tailrace.broker.api.Answer;
import io.tailrace.broker.controller.ControllerClient;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.access.Acl;
import io.tailrace.cluster.access.AclFilter;
import io.tailrace.cluster.metadata.ControllerReply.AclsDeleted;
import io.tailrace.cluster.metadata.ControllerRequest.DeleteAcls;
import io.tailrace.cluster.metadata.Outcome;
import io.vertx.core.Future;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData.DeleteAclsFilter;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsMatchingAcl;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DeleteAclsResponse;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;

/**
 * DeleteAcls, key 31, versions 1 to 3 (KIP-140, KIP-290): deletes the rules that match the filters, and returns them.
 *
 * @param hasRules true if this node has an authorizer
 */
public record DeleteAclsApi(ControllerClient controller, Authorizer authorizer, boolean hasRules)
        implements KafkaApi<DeleteAclsRequestData> {

    private static final long TIMEOUT_MS = 30_000;

    @Override
    public ApiKeys key() {
        return ApiKeys.DELETE_ACLS;
    }

    @Override
    public Future<DeleteAclsResponseData> handle(RequestContext context, DeleteAclsRequestData request) {
        int count = request.filters().size();
        Errors refusal = AclChecks.refusal(hasRules, authorizer, context, AclOperation.ALTER);
        if (refusal != Errors.NONE) {
            return Future.succeededFuture(refused(Outcome.refused(refusal, AclChecks.message(refusal)), count));
        }
        List<AclFilter> known = request.filters().stream()
                .filter(it -> !isUnknown(it))
                .map(DeleteAclsApi::filter)
                .toList();
        return controller
                .submit(new DeleteAcls(known), TIMEOUT_MS)
                .map(reply -> Answer.of(
                        reply,
                        AclsDeleted.class,
                        done -> done.outcome().isOk()
                                ? response(request.filters(), done.deleted())
                                : refused(done.outcome(), count),
                        outcome -> refused(outcome, count)));
    }

    /** Returns true if the filter has a value that this node does not know, so that its meaning is unclear. */
    private static boolean isUnknown(DeleteAclsFilter asked) {
        return ResourceType.fromCode(asked.resourceTypeFilter()) == ResourceType.UNKNOWN
                || PatternType.fromCode(asked.patternTypeFilter()) == PatternType.UNKNOWN
                || AclOperation.fromCode(asked.operation()) == AclOperation.UNKNOWN
                || AclPermissionType.fromCode(asked.permissionType()) == AclPermissionType.UNKNOWN;
    }

    private static AclFilter filter(DeleteAclsFilter asked) {
        return new AclFilter(
                ResourceType.fromCode(asked.resourceTypeFilter()),
                PatternType.fromCode(asked.patternTypeFilter()),
                Optional.ofNullable(asked.resourceNameFilter()),
                Optional.ofNullable(asked.principalFilter()),
                Optional.ofNullable(asked.hostFilter()),
                AclOperation.fromCode(asked.operation()),
                AclPermissionType.fromCode(asked.permissionType()));
    }

    /**
     * @param deleted the deleted ACLs for each valid filter
     */
    private static DeleteAclsResponseData response(List<DeleteAclsFilter> filters, List<List<Acl>> deleted) {
        DeleteAclsResponseData response = new DeleteAclsResponseData();
        Iterator<List<Acl>> next = deleted.iterator();
        for (DeleteAclsFilter filter : filters) {
            response.filterResults()
                    .add(
                            isUnknown(filter)
                                    ? new DeleteAclsFilterResult()
                                            .setErrorCode(Errors.INVALID_REQUEST.code())
                                            .setErrorMessage("The filter names a type or an operation that is unknown.")
                                    : new DeleteAclsFilterResult()
                                            .setErrorMessage(null)
                                            .setMatchingAcls(next.next().stream()
                                                    .map(DeleteAclsApi::matching)
                                                    .toList()));
        }
        return response;
    }

    private static DeleteAclsMatchingAcl matching(Acl acl) {
        return DeleteAclsResponse.matchingAcl(acl.binding(), ApiError.NONE);
    }

    private static DeleteAclsResponseData refused(Outcome outcome, int count) {
        return new DeleteAclsResponseData()
                .setFilterResults(Collections.nCopies(
                        count,
                        new DeleteAclsFilterResult()
                                .setErrorCode(outcome.error().code())
                                .setErrorMessage(Answer.message(outcome))));
    }
}
