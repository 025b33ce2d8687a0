// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.config;

import io.tailrace.broker.api.Permissions;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.ForwardingApi;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.protocol.health.HealthProtocol;
import io.tailrace.protocol.health.HealthProtocol.Query;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Serves the DescribeConfigs requests of {@link HealthProtocol}, and passes all others on.
 *
 * @param queries returns the rows of a response; it fails while the node starts
 */
public record HealthApi<Q extends ApiMessage>(
        KafkaApi<Q> api, Function<Query, Future<List<Map.Entry<String, String>>>> queries, Authorizer authorizer)
        implements ForwardingApi<Q> {

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, Q request) {
        if (!(request instanceof DescribeConfigsRequestData describe)) {
            return api.handle(context, request);
        }
        Optional<Query> query = Query.of(describe);
        if (query.isEmpty()) {
            return api.handle(context, request);
        }
        if (!query.get().subject().isPublic()
                && !new Permissions(authorizer, context).onCluster(AclOperation.DESCRIBE)) {
            Errors denied = Errors.CLUSTER_AUTHORIZATION_FAILED;
            return Future.succeededFuture(
                    CommandConfigsApi.described(describe, Outcome.refused(denied, denied.message()), List.of()));
        }
        boolean readsSettings = new Permissions(authorizer, context).hasOnCluster(AclOperation.DESCRIBE_CONFIGS);
        return queries.apply(query.get())
                .map(rows -> readsSettings
                        ? rows
                        : rows.stream().map(HealthProtocol::withoutSettings).toList())
                .map(rows -> CommandConfigsApi.described(describe, Outcome.ok(), rows))
                .otherwise(failure -> CommandConfigsApi.described(
                        describe,
                        Outcome.refused(Errors.BROKER_NOT_AVAILABLE, String.valueOf(failure.getMessage())),
                        List.of()));
    }
}
