// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import io.tailrace.cluster.bus.Addresses;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Utils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes signals, which are transient messages such as typing indicators and cursor positions, to the listeners of a
 * room on all nodes. Nothing is stored, and signals are dropped when a queue is full. Thread-safe.
 */
public final class Signals {

    private static final Logger LOG = LoggerFactory.getLogger(Signals.class);

    /**
     * The maximum number of signal deliveries that are queued on this node, and of signals in flight to each other
     * node. Further signals are dropped.
     */
    private static final int MAX_IN_FLIGHT = 4096;

    private static final long TIMEOUT_MS = 2_000;

    /**
     * A transient message to the subscribers of a room.
     *
     * @param user the verified sender; empty without a login
     * @param data a JSON object
     */
    public record Signal(Room room, String user, String data) {}

    /**
     * A receiver of signals.
     *
     * @param owner the receiver's connection; signals that it has sent itself are not delivered to it
     */
    public record Listener(Context context, Object owner, Consumer<Signal> consumer) {}

    private final Vertx vertx;
    private final int nodeId;
    private final MetadataView metadata;
    private final Map<Room, Set<Listener>> listeners = new ConcurrentHashMap<>();
    private final Map<Integer, Semaphore> permits = new ConcurrentHashMap<>();

    public Signals(Vertx vertx, int nodeId, MetadataView metadata) {
        this.vertx = vertx;
        this.nodeId = nodeId;
        this.metadata = metadata;
        ((VertxInternal) vertx).createEventLoopContext().runOnContext(here -> vertx.eventBus()
                .consumer(Addresses.signals(nodeId), this::receive));
    }

    public void listen(Room room, Listener listener) {
        listeners.compute(room, (it, known) -> {
            Set<Listener> all = known == null ? ConcurrentHashMap.newKeySet() : known;
            all.add(listener);
            return all;
        });
    }

    /** Unregisters a listener. A signal that is already queued may still reach it. */
    public void remove(Room room, Listener listener) {
        listeners.computeIfPresent(room, (it, all) -> all.remove(listener) && all.isEmpty() ? null : all);
    }

    public void send(Signal signal, Object sender) {
        deliver(signal, sender);
        ByteBuffer key = signal.room().key();
        JsonObject message = JsonObject.of(
                        "topic", signal.room().topicId().toString(), "user", signal.user(), "data", signal.data())
                .put("key", key == null ? null : Utils.toArray(key));
        for (BrokerImage node : metadata.image().brokers().values()) {
            if (node.id() != nodeId && !node.fenced() && permits(node.id()).tryAcquire()) {
                vertx.eventBus()
                        .request(
                                Addresses.signals(node.id()), message, new DeliveryOptions().setSendTimeout(TIMEOUT_MS))
                        .onComplete(any -> permits(node.id()).release())
                        .onFailure(lost -> LOG.debug("a signal did not reach node {}", node.id(), lost));
            }
        }
    }

    private void receive(Message<JsonObject> message) {
        JsonObject json = message.body();
        byte[] key = json.getBinary("key");
        Room room = new Room(Uuid.fromString(json.getString("topic")), key == null ? null : ByteBuffer.wrap(key));
        deliver(new Signal(room, json.getString("user"), json.getString("data")), this);
        message.reply(true);
    }

    private void deliver(Signal signal, Object sender) {
        Stream.of(signal.room(), signal.room().whole())
                .distinct()
                .flatMap(room -> listeners.getOrDefault(room, Set.of()).stream())
                .filter(listener -> !listener.owner().equals(sender))
                .collect(Collectors.groupingBy(Listener::context))
                .forEach((context, some) -> {
                    if (permits(nodeId).tryAcquire()) {
                        context.runOnContext(there -> {
                            permits(nodeId).release();
                            some.forEach(listener -> listener.consumer().accept(signal));
                        });
                    }
                });
    }

    private Semaphore permits(int node) {
        return permits.computeIfAbsent(node, it -> new Semaphore(MAX_IN_FLIGHT));
    }
}
