// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.admin;

import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.access.Visitor;
import io.tailrace.gateway.subscription.EndUsers;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * {@code GET /v1/admin/pages}: reports the web pages that are connected to any node, their subscriptions, and the
 * rejected tokens.
 */
record AudienceRoutes(EndUsers users, MetadataView metadata) {

    private static final int MAX_REJECTIONS = 20;

    Future<JsonObject> describe(AdminCall call) {
        Map<Integer, Future<JsonObject>> asked = users.audience().reports();
        return Future.join(List.copyOf(asked.values())).transform(any -> {
            List<JsonObject> reports = asked.values().stream()
                    .filter(Future::succeeded)
                    .map(Future::result)
                    .toList();
            JsonObject page = JsonObject.of(
                    "unreached",
                    new JsonArray(asked.entrySet().stream()
                            .filter(it -> it.getValue().failed())
                            .map(Map.Entry::getKey)
                            .toList()));
            if (call.visitor().seesCluster()) {
                page.put("connections", sum(reports, "connections"))
                        .put("rejectedTokens", sum(reports, "rejectedTokens"))
                        .put("rejections", rejections(reports));
            }
            return topics(reports, call.visitor()).map(topics -> page.put("topics", topics));
        });
    }

    private static long sum(List<JsonObject> reports, String field) {
        return reports.stream().mapToLong(report -> report.getLong(field)).sum();
    }

    private static JsonArray rejections(List<JsonObject> reports) {
        return new JsonArray(reports.stream()
                .flatMap(report -> report.getJsonArray("rejections").stream())
                .map(JsonObject.class::cast)
                .sorted(Comparator.comparingLong(it -> -it.getLong("at")))
                .limit(MAX_REJECTIONS)
                .toList());
    }

    private Future<JsonArray> topics(List<JsonObject> reports, Visitor visitor) {
        Map<String, Long> subscriptions = new TreeMap<>();
        reports.forEach(report -> report.getJsonObject("subscriptions")
                .forEach(it -> subscriptions.merge(it.getKey(), ((Number) it.getValue()).longValue(), Long::sum)));
        List<Future<JsonObject>> rows = new ArrayList<>();
        subscriptions.forEach((name, count) -> {
            TopicImage topic = metadata.image().topics().get(name);
            if (topic != null && visitor.sees(name)) {
                rows.add(users.audience()
                        .present(topic.id())
                        .map(present -> JsonObject.of("topic", name, "subscriptions", count, "present", present)));
            }
        });
        return Future.all(rows).map(all -> new JsonArray(all.list()));
    }
}
