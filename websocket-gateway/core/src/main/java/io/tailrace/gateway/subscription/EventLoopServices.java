// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.subscription;

import io.tailrace.gateway.kafka.KafkaApis;
import io.tailrace.gateway.lookup.LogSearch;
import io.tailrace.gateway.memory.GatewayMemory;
import io.tailrace.gateway.publish.KeyPlacement;
import io.tailrace.gateway.publish.Publisher;
import io.tailrace.gateway.replay.Replays;
import io.tailrace.gateway.table.Tables;
import io.tailrace.gateway.tail.Tails;
import io.vertx.core.Vertx;

/** The services that the subscriptions and publishers of one event loop share. */
public record EventLoopServices(
        Vertx vertx,
        GatewayMemory memory,
        Replays reads,
        LogSearch search,
        Tails tails,
        Tables tables,
        Publisher publisher,
        KeyPlacement placement,
        Growth growth,
        KafkaApis apis,
        EndUsers users,
        GatewayMetrics metrics) {}
