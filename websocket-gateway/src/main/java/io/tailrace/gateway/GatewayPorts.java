// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway;

import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.gateway.access.Access;
import io.tailrace.gateway.access.Visitor;
import io.tailrace.gateway.admin.KafkaApis;
import io.tailrace.gateway.admin.LagHistory;
import io.tailrace.gateway.admin.NodeHistory;
import io.tailrace.gateway.admin.Traffic;
import io.tailrace.gateway.log.LogShards;
import io.tailrace.gateway.log.TailReaders;
import io.tailrace.gateway.registry.SchemaRegistry;
import io.tailrace.gateway.session.PublishSessions;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpConnection;
import java.util.List;
import java.util.function.Supplier;

/**
 * What the gateway needs of the node around it.
 *
 * @param node who asks when nobody else does
 * @param sessions one for all instances: a client that comes back may meet another
 * @param tails likewise: what the instances read together
 * @param newcomers sees each HTTP connection first, on its event loop, and may close it
 */
public record GatewayPorts(
        LogShards logs,
        MetadataView metadata,
        Access access,
        KafkaApis apis,
        SchemaRegistry registry,
        Visitor node,
        PublishSessions sessions,
        TailReaders tails,
        KafkaSockets kafka,
        Handler<HttpConnection> newcomers,
        Telling telling) {

    /**
     * What is told of the node's work.
     *
     * @param scrape the node's metrics in Prometheus' text format; from any thread
     * @param troubles what keeps the node from serving everybody, in sentences; from any thread
     * @param metrics where the gateway counts its own
     */
    public record Telling(
            Traffic traffic,
            LagHistory lags,
            NodeHistory nodes,
            Supplier<Future<String>> scrape,
            Supplier<Future<List<String>>> troubles,
            GatewayMetrics metrics) {}
}
