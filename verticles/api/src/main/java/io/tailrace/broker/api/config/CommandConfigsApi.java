// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.config;

import io.tailrace.broker.api.Permissions;
import io.tailrace.broker.nodes.NodeApis;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.ForwardingApi;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.metadata.Outcome;
import io.vertx.core.Future;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Routes config requests for a resource type that Kafka does not have, such as the mirror or the backup, to that feature. All
 * other requests go to the wrapped API.
 *
 * <p>Reading the state needs DESCRIBE_CONFIGS on the cluster. Commands need ALTER_CONFIGS and ALTER, because a mirror
 * creates ACLs, and a restore can expose any topic under another name.
 */
public record CommandConfigsApi<Q extends ApiMessage>(KafkaApi<Q> api, Resource resource, Authorizer authorizer)
        implements ForwardingApi<Q> {

    private static final Outcome DENIED =
            Outcome.refused(Errors.CLUSTER_AUTHORIZATION_FAILED, Errors.CLUSTER_AUTHORIZATION_FAILED.message());

    /** The feature behind a resource type. Thread-safe; its futures never fail. */
    public interface Resource {
        byte type();

        /** Returns the operations on the cluster that a reader needs, all of them. */
        default Set<AclOperation> readOperations() {
            return Set.of(AclOperation.DESCRIBE_CONFIGS);
        }

        /** Returns the operations on the cluster that a command needs, all of them. */
        default List<AclOperation> commandOperations() {
            return List.of(AclOperation.ALTER_CONFIGS, AclOperation.ALTER);
        }

        /** Checks the reader's rights, and describes. A resource whose rights are those on topics replaces this. */
        default Future<DescribeConfigsResponseData> describeFor(
                Permissions sender, DescribeConfigsRequestData request) {
            return readOperations().stream().allMatch(sender::onCluster)
                    ? describe(request, isFromNode(sender.context()))
                    : Future.succeededFuture(described(request, DENIED, List.of()));
        }

        /** @param isFromNode whether another node has passed the request on */
        Future<DescribeConfigsResponseData> describe(DescribeConfigsRequestData request, boolean isFromNode);

        Future<IncrementalAlterConfigsResponseData> command(
                IncrementalAlterConfigsRequestData request, boolean isFromNode);
    }

    /** Wraps DescribeConfigs and IncrementalAlterConfigs, and returns any other API unchanged. */
    public static <Q extends ApiMessage> KafkaApi<Q> around(KafkaApi<Q> api, Resource resource, Authorizer authorizer) {
        return api.key() == ApiKeys.DESCRIBE_CONFIGS || api.key() == ApiKeys.INCREMENTAL_ALTER_CONFIGS
                ? new CommandConfigsApi<>(api, resource, authorizer)
                : api;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, Q request) {
        if (request instanceof DescribeConfigsRequestData it
                && it.resources().size() == 1
                && it.resources().getFirst().resourceType() == resource.type()) {
            return resource.describeFor(new Permissions(authorizer, context), it);
        }
        if (request instanceof IncrementalAlterConfigsRequestData it
                && it.resources().size() == 1
                && it.resources().iterator().next().resourceType() == resource.type()) {
            Permissions sender = new Permissions(authorizer, context);
            return resource.commandOperations().stream().allMatch(sender::onCluster)
                    ? resource.command(it, isFromNode(context))
                    : Future.succeededFuture(reported(it, DENIED));
        }
        return api.handle(context, request);
    }

    private static boolean isFromNode(RequestContext context) {
        return context.principal().getPrincipalType().equals(NodeApis.NODE.getPrincipalType());
    }

    public static Map<String, String> arguments(AlterConfigsResource command) {
        Map<String, String> arguments = new HashMap<>();
        command.configs().forEach(it -> arguments.put(it.name(), Objects.requireNonNullElse(it.value(), "")));
        return arguments;
    }

    /** Returns a DescribeConfigs response with one config entry for each row. */
    public static DescribeConfigsResponseData described(
            DescribeConfigsRequestData request, Outcome outcome, Collection<Map.Entry<String, String>> rows) {
        return new DescribeConfigsResponseData()
                .setResults(List.of(new DescribeConfigsResult()
                        .setResourceType(request.resources().getFirst().resourceType())
                        .setResourceName(request.resources().getFirst().resourceName())
                        .setErrorCode(outcome.error().code())
                        .setErrorMessage(outcome.message())
                        .setConfigs(rows.stream()
                                .map(row -> new DescribeConfigsResourceResult()
                                        .setName(row.getKey())
                                        .setValue(row.getValue()))
                                .toList())));
    }

    /** Returns the response to a command; the outcome's message is the report. */
    public static IncrementalAlterConfigsResponseData reported(
            IncrementalAlterConfigsRequestData request, Outcome outcome) {
        AlterConfigsResource command = request.resources().iterator().next();
        return new IncrementalAlterConfigsResponseData()
                .setResponses(List.of(new AlterConfigsResourceResponse()
                        .setResourceType(command.resourceType())
                        .setResourceName(command.resourceName())
                        .setErrorCode(outcome.error().code())
                        .setErrorMessage(outcome.message())));
    }
}
