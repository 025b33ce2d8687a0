// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import io.tailrace.cluster.bus.Addresses;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Context;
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
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * Tracks the browsers and other HTTP subscribers of this node, and collects those of all nodes for the console.
 * Thread-safe.
 */
public final class Audience {

    private static final int MAX_REJECTIONS = 20;
    private static final int MAX_TEXT_CHARS = 400;
    private static final long TIMEOUT_MS = 2_000;
    private static final String LOAD = "load";
    private static final String KAFKA = "kafka";

    private final Vertx vertx;
    private final int nodeId;
    private final MetadataView metadata;
    private final LongAdder connections = new LongAdder();
    private final Connections open;
    private final Function<String, Future<Integer>> kafka;
    private final Map<String, Integer> subscriptions = new ConcurrentHashMap<>();
    private final Deque<JsonObject> rejections = new ArrayDeque<>();
    private long rejectedTokens;
    private volatile Supplier<JsonObject> load = this::report;

    /** Creates the audience of a node without Kafka listeners. */
    public Audience(Vertx vertx, int nodeId, MetadataView metadata) {
        this(vertx, nodeId, metadata, user -> Future.succeededFuture(0));
    }

    /** @param kafka closes a user's Kafka connections on this node, and returns their number */
    public Audience(Vertx vertx, int nodeId, MetadataView metadata, Function<String, Future<Integer>> kafka) {
        this.kafka = kafka;
        this.vertx = vertx;
        this.nodeId = nodeId;
        this.metadata = metadata;
        this.open = new Connections(nodeId);
        ((VertxInternal) vertx).createEventLoopContext().runOnContext(here -> vertx.eventBus()
                .consumer(Addresses.audience(nodeId), this::onRequest));
    }

    private void onRequest(Message<Object> request) {
        if (request.body() instanceof JsonObject query) {
            answer(query).onSuccess(request::reply).onFailure(why -> request.fail(0, why.toString()));
        } else {
            request.reply(LOAD.equals(request.body()) ? load.get() : report());
        }
    }

    private Future<JsonObject> answer(JsonObject query) {
        String user = query.getString(KAFKA);
        return user == null
                ? open.answer(query)
                : kafka.apply(user).compose(closed -> open.answer(query).map(it -> it.put(KAFKA, closed)));
    }

    /**
     * Closes the connections of a user of the cluster at one node, in all protocols, and returns their number. It fails
     * if the node does not respond.
     */
    public static Future<Integer> disconnect(Vertx vertx, int node, String user) {
        return request(vertx, node, Connections.disconnect(user, "User:" + user).put(KAFKA, user))
                .map(it -> it.getInteger(KAFKA) + it.getInteger("total"));
    }

    /** Sets this node's response to {@link #load}. */
    public void reportLoad(Supplier<JsonObject> source) {
        load = source;
    }

    /** Requests the load of a node. */
    public Future<JsonObject> load(int node) {
        return request(node, LOAD);
    }

    /** Registers a WebSocket or an event stream. It must be called on the connection's event loop. */
    public void opened(Context loop, Connection connection) {
        connections.increment();
        open.add(loop, connection);
    }

    /** Reverses {@link #opened}, on the same event loop. */
    public void closed(Context loop, Connection connection) {
        connections.decrement();
        open.remove(loop, connection);
    }

    public void subscriptions(String topic, int change) {
        subscriptions.merge(topic, change, (before, added) -> before + added == 0 ? null : before + added);
    }

    /**
     * Records a rejection, with the user that the token names. The token itself is not kept.
     *
     * @param isVerified whether the token's signature is right, so that the name can be believed
     */
    public void tokenRejected(String host, String reason, String token, boolean isVerified) {
        userRejected(host, reason, ClaimedUser.of(token), isVerified);
    }

    /** Like {@link #tokenRejected}, for a token whose user is known. */
    public void userRejected(String host, String reason, String user, boolean isVerified) {
        add(JsonObject.of("at", System.currentTimeMillis(), "node", nodeId, "host", host)
                .put("reason", shortened(reason))
                .put("user", shortened(user))
                .put("verified", isVerified));
    }

    private static String shortened(String text) {
        return text.length() <= MAX_TEXT_CHARS ? text : text.substring(0, MAX_TEXT_CHARS - 1) + "…";
    }

    private synchronized void add(JsonObject rejection) {
        rejectedTokens++;
        rejections.addFirst(rejection);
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
     * Requests the report of each live node. A node's future fails if it does not respond.
     */
    public Map<Integer, Future<JsonObject>> reports() {
        Map<Integer, Future<JsonObject>> reports = new TreeMap<>(Map.of(nodeId, Future.succeededFuture(report())));
        for (BrokerImage node : metadata.image().brokers().values()) {
            if (node.id() != nodeId && !node.fenced()) {
                reports.put(node.id(), request(node.id(), true));
            }
        }
        return reports;
    }

    /**
     * Sends a query of {@link Connections} to each node. That includes fenced nodes, which can still have connections.
     * A node's future fails if it does not respond.
     */
    public Map<Integer, Future<JsonObject>> query(JsonObject query) {
        Map<Integer, Future<JsonObject>> responses = new TreeMap<>();
        Stream.concat(Stream.of(nodeId), metadata.image().brokers().keySet().stream())
                .distinct()
                .forEach(node -> responses.put(node, request(node, query)));
        return responses;
    }

    private Future<JsonObject> request(int node, Object body) {
        return request(vertx, node, body);
    }

    private static Future<JsonObject> request(Vertx vertx, int node, Object body) {
        return vertx.eventBus()
                .<JsonObject>request(Addresses.audience(node), body, new DeliveryOptions().setSendTimeout(TIMEOUT_MS))
                .map(Message::body);
    }

    /** Returns the number of members in the presence lists of a topic, on all nodes. */
    public Future<Integer> present(Uuid topicId) {
        return Presence.of(vertx, nodeId, metadata).count(new Room(topicId, null));
    }
}
