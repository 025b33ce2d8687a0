// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import io.tailrace.cluster.bus.Addresses;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.common.Uuid;

/**
 * Counts the browsers and other HTTP subscribers of this node, and collects the counts of all nodes for the console.
 * Thread-safe.
 */
public final class Audience {

    private static final int MAX_REJECTIONS = 20;
    private static final int MAX_REASON_CHARS = 200;
    private static final long TIMEOUT_MS = 2_000;

    private final Vertx vertx;
    private final int nodeId;
    private final MetadataView metadata;
    private final LongAdder connections = new LongAdder();
    private final Map<String, Integer> subscriptions = new ConcurrentHashMap<>();
    private final Deque<JsonObject> rejections = new ArrayDeque<>();
    private long rejectedTokens;

    public Audience(Vertx vertx, int nodeId, MetadataView metadata) {
        this.vertx = vertx;
        this.nodeId = nodeId;
        this.metadata = metadata;
        ((VertxInternal) vertx).createEventLoopContext().runOnContext(here -> vertx.eventBus()
                .consumer(Addresses.audience(nodeId), message -> message.reply(report())));
    }

    /** Adjusts the number of open WebSockets and event streams; {@code change} is negative when some have closed. */
    public void connections(int change) {
        connections.add(change);
    }

    public void subscriptions(String topic, int change) {
        subscriptions.merge(topic, change, (before, added) -> before + added == 0 ? null : before + added);
    }

    public synchronized void tokenRejected(String host, String reason) {
        rejectedTokens++;
        String text = reason.substring(0, Math.min(reason.length(), MAX_REASON_CHARS));
        rejections.addFirst(
                JsonObject.of("at", System.currentTimeMillis(), "node", nodeId, "host", host, "reason", text));
        if (rejections.size() > MAX_REJECTIONS) {
            rejections.removeLast();
        }
    }

    private synchronized JsonObject report() {
        return JsonObject.of(
                "connections",
                connections.sum(),
                "subscriptions",
                new JsonObject(new HashMap<>(subscriptions)),
                "rejectedTokens",
                rejectedTokens,
                "rejections",
                new JsonArray(List.copyOf(rejections)));
    }

    /**
     * Requests the report of each live node. A node's future fails if it does not respond, which is the case for nodes
     * of earlier releases.
     */
    public Map<Integer, Future<JsonObject>> reports() {
        Map<Integer, Future<JsonObject>> reports = new TreeMap<>(Map.of(nodeId, Future.succeededFuture(report())));
        for (BrokerImage node : metadata.image().brokers().values()) {
            if (node.id() != nodeId && !node.fenced()) {
                reports.put(
                        node.id(),
                        vertx.eventBus()
                                .<JsonObject>request(
                                        Addresses.audience(node.id()),
                                        true,
                                        new DeliveryOptions().setSendTimeout(TIMEOUT_MS))
                                .map(Message::body));
            }
        }
        return reports;
    }

    /** Returns the number of members in the presence lists of a topic, on all nodes. */
    public Future<Integer> present(Uuid topicId) {
        return Presence.of(vertx, nodeId, metadata)
                .list(new Room(topicId, null), 1)
                .map(list -> list.members().size() + list.more());
    }
}
