// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.admin;

import io.tailrace.gateway.kafka.AdminException;
import io.tailrace.gateway.kafka.KafkaApis;
import io.tailrace.protocol.health.ClusterHealth;
import io.tailrace.protocol.health.EventHistory;
import io.tailrace.protocol.health.HealthProtocol;
import io.tailrace.protocol.health.HealthProtocol.Query;
import io.tailrace.protocol.health.HealthProtocol.Subject;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;

/** The admin routes for the problems and the events of the cluster. */
record HealthRoutes(int nodeId, KafkaApis apis) {

    private static final int DEFAULT_LAST = 50;

    Future<JsonObject> status(AdminCall call) {
        return ask(call, new Query(Subject.REPORTS))
                .map(result -> new JsonObject(new ClusterHealth(HealthProtocol.reports(result)).toJson()));
    }

    Future<JsonObject> events(AdminCall call) {
        return ask(call, new Query(Subject.EVENTS, call.number("last", DEFAULT_LAST, 1, EventHistory.MAX_EVENTS)))
                .map(result -> new JsonObject(
                        HealthProtocol.history(result).orElseThrow().toJson()));
    }

    private Future<DescribeConfigsResult> ask(AdminCall call, Query query) {
        return apis.askNode(nodeId, call.visitor(), HealthProtocol.VERSION, query.request())
                .map(response -> {
                    DescribeConfigsResult result =
                            ((DescribeConfigsResponseData) response).results().getFirst();
                    AdminException.check(result.errorCode(), result.errorMessage());
                    return result;
                });
    }
}
