// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.config;

import io.tailrace.broker.api.Permissions;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.protocol.BackupProtocol;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
 * Answers configuration requests about the backup ({@link BackupProtocol}), and passes all others to the API that it wraps.
 *
 * <p>The state needs DESCRIBE_CONFIGS on the cluster. A restore needs ALTER_CONFIGS and ALTER, because it can show any topic under another name.
 */
public record BackupConfigsApi<Q extends ApiMessage>(KafkaApi<Q> api, Backup backup, Authorizer authorizer)
        implements KafkaApi<Q> {

    /** The backup of this node. Safe from any thread. */
    public interface Backup {

        Map<String, String> status();

        /** Begins to restore a topic; returns the report, or fails with a message for the operator. */
        Future<String> restoreTopic(String topic, Map<String, String> arguments, boolean dryRun);
    }

    /** The API, wrapped if it is one of the two. */
    public static <Q extends ApiMessage> KafkaApi<Q> around(KafkaApi<Q> api, Backup backup, Authorizer authorizer) {
        return api.key() == ApiKeys.DESCRIBE_CONFIGS || api.key() == ApiKeys.INCREMENTAL_ALTER_CONFIGS
                ? new BackupConfigsApi<>(api, backup, authorizer)
                : api;
    }

    @Override
    public ApiKeys key() {
        return api.key();
    }

    @Override
    public short lowestVersion() {
        return api.lowestVersion();
    }

    @Override
    public short highestVersion() {
        return api.highestVersion();
    }

    @Override
    public long answerBytes(RequestContext context, Q request) {
        return api.answerBytes(context, request);
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, Q request) {
        if (request instanceof DescribeConfigsRequestData it
                && it.resources().size() == 1
                && it.resources().getFirst().resourceType() == BackupProtocol.RESOURCE_TYPE) {
            return Future.succeededFuture(
                    status(context, it.resources().getFirst().resourceName()));
        }
        if (request instanceof IncrementalAlterConfigsRequestData it
                && it.resources().size() == 1
                && it.resources().iterator().next().resourceType() == BackupProtocol.RESOURCE_TYPE) {
            return restore(context, it.resources().iterator().next(), it.validateOnly());
        }
        return api.handle(context, request);
    }

    private DescribeConfigsResponseData status(RequestContext context, String name) {
        DescribeConfigsResult result = new DescribeConfigsResult()
                .setResourceType(BackupProtocol.RESOURCE_TYPE)
                .setResourceName(name);
        if (new Permissions(authorizer, context).onCluster(AclOperation.DESCRIBE_CONFIGS)) {
            backup.status().forEach((row, value) -> result.configs()
                    .add(new DescribeConfigsResourceResult().setName(row).setValue(value)));
        } else {
            result.setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code());
        }
        return new DescribeConfigsResponseData().setResults(List.of(result));
    }

    private Future<ApiMessage> restore(RequestContext context, AlterConfigsResource topic, boolean dryRun) {
        Permissions sender = new Permissions(authorizer, context);
        if (!sender.onCluster(AclOperation.ALTER_CONFIGS) || !sender.onCluster(AclOperation.ALTER)) {
            return Future.succeededFuture(report(topic, Errors.CLUSTER_AUTHORIZATION_FAILED, ""));
        }
        Map<String, String> arguments = new HashMap<>();
        topic.configs().forEach(it -> arguments.put(it.name(), Objects.requireNonNullElse(it.value(), "")));
        return backup.restoreTopic(topic.resourceName(), arguments, dryRun)
                .map(done -> report(topic, Errors.NONE, done))
                .otherwise(failure -> report(topic, Errors.INVALID_REQUEST, String.valueOf(failure.getMessage())));
    }

    private static ApiMessage report(AlterConfigsResource topic, Errors error, String message) {
        return new IncrementalAlterConfigsResponseData()
                .setResponses(List.of(new AlterConfigsResourceResponse()
                        .setResourceType(topic.resourceType())
                        .setResourceName(topic.resourceName())
                        .setErrorCode(error.code())
                        .setErrorMessage(message)));
    }
}
