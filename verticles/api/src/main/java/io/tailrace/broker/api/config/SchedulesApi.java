// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.config;

import io.tailrace.broker.api.Permissions;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.ForwardingApi;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.protocol.schedule.ScheduleListing;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Function;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Serves the DescribeConfigs requests for a {@link ScheduleListing}, and passes all others on. A listing has keys and
 * values, so it needs READ on its topic.
 */
public record SchedulesApi<Q extends ApiMessage>(
        KafkaApi<Q> api, Function<ScheduleListing.Query, Future<ScheduleListing>> listings, Authorizer authorizer)
        implements ForwardingApi<Q> {
    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, Q request) {
        if (!(request instanceof DescribeConfigsRequestData it)
                || it.resources().size() != 1
                || it.resources().getFirst().resourceType() != ScheduleListing.RESOURCE_TYPE) {
            return api.handle(context, request);
        }
        return list(context, it.resources().getFirst())
                .map(listing -> CommandConfigsApi.described(it, Outcome.ok(), listing.rows()))
                .otherwise(failure -> CommandConfigsApi.described(
                        it,
                        Outcome.refused(
                                failure instanceof ApiException
                                        ? Errors.forException(failure)
                                        : Errors.NOT_LEADER_OR_FOLLOWER,
                                String.valueOf(failure.getMessage())),
                        List.of()));
    }

    private Future<ScheduleListing> list(RequestContext context, DescribeConfigsResource resource) {
        if (!new Permissions(authorizer, context).onTopic(AclOperation.READ, resource.resourceName())) {
            return Future.failedFuture(Errors.TOPIC_AUTHORIZATION_FAILED.exception());
        }
        try {
            return listings.apply(ScheduleListing.Query.of(resource));
        } catch (IllegalArgumentException malformed) {
            return Future.failedFuture(Errors.INVALID_REQUEST.exception("The query for schedules is malformed."));
        }
    }
}
