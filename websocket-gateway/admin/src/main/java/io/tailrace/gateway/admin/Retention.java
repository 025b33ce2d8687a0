// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.admin;

import io.tailrace.gateway.access.Visitor;
import io.tailrace.gateway.kafka.KafkaApis;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;

/**
 * Looks up the effective retention settings of topics, which come from the topic's own configuration or the node's
 * default.
 */
final class Retention {

    private static final Map<String, String> FIELDS = Map.of(
            TopicConfig.CLEANUP_POLICY_CONFIG, "cleanupPolicy",
            TopicConfig.RETENTION_MS_CONFIG, "retentionMs",
            TopicConfig.RETENTION_BYTES_CONFIG, "retentionBytes");

    private final KafkaApis apis;

    Retention(KafkaApis apis) {
        this.apis = apis;
    }

    /**
     * Adds the retention settings to the JSON of these topics. It does not ask for topics whose settings the user may
     * not read, so that listing topics writes no denials to the audit log.
     */
    Future<Void> tell(Visitor visitor, List<JsonObject> topics) {
        Map<String, JsonObject> byName = new HashMap<>();
        topics.stream()
                .filter(topic -> topic.getJsonArray("authorizedOperations").contains("describe-configs"))
                .forEach(topic -> byName.put(topic.getString("name"), topic));
        if (byName.isEmpty()) {
            return Future.succeededFuture();
        }
        DescribeConfigsRequestData request = new DescribeConfigsRequestData()
                .setResources(byName.keySet().stream()
                        .map(name -> new DescribeConfigsResource()
                                .setResourceType(ConfigResource.Type.TOPIC.id())
                                .setResourceName(name)
                                .setConfigurationKeys(List.copyOf(FIELDS.keySet())))
                        .toList());
        return apis.ask(visitor, 4, request, DescribeConfigsResponseData.class).map(response -> {
            response.results().forEach(result -> {
                JsonObject topic = byName.get(result.resourceName());
                if (topic != null) {
                    result.configs().forEach(config -> topic.put(FIELDS.get(config.name()), value(config.value())));
                }
            });
            return null;
        });
    }

    private static Object value(String text) {
        return text.matches("-?\\d{1,18}") ? Long.valueOf(text) : text;
    }
}
