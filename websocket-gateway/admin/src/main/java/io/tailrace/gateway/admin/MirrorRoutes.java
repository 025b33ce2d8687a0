// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.admin;

import io.tailrace.gateway.kafka.AdminException;
import io.tailrace.gateway.kafka.KafkaApis;
import io.tailrace.protocol.mirror.MirrorProtocol;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;

/**
 * The admin route that reports the state of the mirror, which copies another cluster into this one. Topics that need
 * attention are listed first.
 */
record MirrorRoutes(KafkaApis apis) {
    private static final Comparator<JsonObject> BY_URGENCY = Comparator.comparing(
                    (JsonObject it) -> it.getString("problem") == null)
            .thenComparing(it -> it.getString("state").equals("switched"))
            .thenComparing(it -> -Objects.requireNonNullElse(it.getLong("lag"), 0L));

    Future<JsonObject> describe(AdminCall call) {
        Page page = Page.of(call);
        DescribeConfigsRequestData request = new DescribeConfigsRequestData()
                .setResources(List.of(new DescribeConfigsResource()
                        .setResourceType(MirrorProtocol.RESOURCE_TYPE)
                        .setResourceName(MirrorProtocol.STATUS)));
        return apis.ask(call.visitor(), 4, request, DescribeConfigsResponseData.class)
                .map(response -> json(response.results().getFirst(), page));
    }

    private static JsonObject json(DescribeConfigsResult status, Page page) {
        AdminException.check(status.errorCode(), status.errorMessage());
        String source = null;
        JsonArray notes = new JsonArray();
        List<JsonObject> topics = new ArrayList<>();
        for (DescribeConfigsResourceResult row : status.configs()) {
            if (row.name().startsWith(MirrorProtocol.TOPIC)) {
                topics.add(topic(
                        row.name().substring(MirrorProtocol.TOPIC.length()),
                        row.value().split(MirrorProtocol.SEPARATOR, -1)));
            } else if (row.name().equals(MirrorProtocol.NOTE)) {
                notes.add(row.value());
            } else if (row.name().equals(MirrorProtocol.SOURCE)) {
                source = row.value();
            }
        }
        topics.sort(BY_URGENCY);
        long switched = topics.stream()
                .filter(it -> it.getString("state").equals("switched"))
                .count();
        return page.json(topics, topic -> topic)
                .put("source", source)
                .put("switched", switched)
                .put("notes", notes);
    }

    private static JsonObject topic(String name, String[] fields) {
        long lag = Long.parseLong(fields[2]);
        return new JsonObject()
                .put("topic", name)
                .put("state", fields[0])
                .put("partitions", Integer.parseInt(fields[1]))
                .put("lag", lag < 0 ? null : lag)
                .put("problem", fields[3].isEmpty() ? null : fields[3]);
    }
}
