// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import io.tailrace.cluster.bus.Addresses;
import io.vertx.core.Context;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.util.HashMap;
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
 * room. Nothing is stored, and signals are dropped when a queue is full. Thread-safe.
 */
public final class Signals {

    private static final Logger LOG = LoggerFactory.getLogger(Signals.class);

    /** The limit for the signals that wait for an event loop, and for those in flight to nodes before 0.6.0. */
    private static final int MAX_QUEUED_BYTES = 8 << 20;

    private static final int OVERHEAD_BYTES = 250;
    private static final int LISTENER_BYTES = 8;
    private static final int REQUEST_BYTES = 1_000;
    private static final long TIMEOUT_MS = 2_000;

    /**
     * A transient message to the subscribers of a room.
     *
     * @param user the verified sender; empty without a login
     * @param data a JSON object
     */
    public record Signal(Room room, String user, String data) {

        int heapBytes() {
            return OVERHEAD_BYTES + room.keyBytes() + user.length() + data.length();
        }

        JsonObject toJson() {
            ByteBuffer key = room.key();
            return JsonObject.of("topic", room.topicId().toString(), "user", user, "data", data)
                    .put("key", key == null ? null : Utils.toArray(key.duplicate()));
        }

        static Signal of(JsonObject json) {
            byte[] key = json.getBinary("key");
            Room room = new Room(Uuid.fromString(json.getString("topic")), key == null ? null : ByteBuffer.wrap(key));
            return new Signal(room, json.getString("user"), json.getString("data"));
        }
    }

    /**
     * A receiver of signals.
     *
     * @param owner the receiver's connection; signals that it has sent itself are not delivered to it
     */
    public record Listener(Context context, Object owner, Consumer<Signal> consumer) {}

    private final Context relayContext;
    private final Consumer<Signal> relay;
    private final Map<Room, Set<Listener>> listeners = new ConcurrentHashMap<>();
    private final Semaphore queueBytes = new Semaphore(MAX_QUEUED_BYTES);

    /** The bytes in flight to each node before 0.6.0. Only the relay's context uses it. */
    private final Map<Integer, Integer> legacyBytes = new HashMap<>();

    /** @param relay sends a signal to other nodes; it is called on {@code relayContext} */
    Signals(Context relayContext, Consumer<Signal> relay) {
        this.relayContext = relayContext;
        this.relay = relay;
    }

    void listen(Room room, Listener listener) {
        listeners.compute(room, (it, known) -> {
            Set<Listener> all = known == null ? ConcurrentHashMap.newKeySet() : known;
            all.add(listener);
            return all;
        });
    }

    void remove(Room room, Listener listener) {
        listeners.computeIfPresent(room, (it, all) -> all.remove(listener) && all.isEmpty() ? null : all);
    }

    public void send(Signal signal, Object sender) {
        deliver(signal, sender);
        enqueue(relayContext, signal.heapBytes(), () -> relay.accept(signal));
    }

    /** Passes a signal to the listeners of this node. */
    void deliver(Signal signal, Object sender) {
        Stream.of(signal.room(), signal.room().whole())
                .distinct()
                .flatMap(room -> listeners.getOrDefault(room, Set.of()).stream())
                .filter(listener -> !listener.owner().equals(sender))
                .collect(Collectors.groupingBy(Listener::context))
                .forEach((context, some) -> enqueue(
                        context,
                        signal.heapBytes() + LISTENER_BYTES * some.size(),
                        () -> some.forEach(listener -> listener.consumer().accept(signal))));
    }

    private void enqueue(Context context, int bytes, Runnable task) {
        if (queueBytes.tryAcquire(bytes)) {
            context.runOnContext(there -> {
                queueBytes.release(bytes);
                task.run();
            });
        }
    }

    /** Sends a signal to a node before 0.6.0, which needs a request for each. */
    void sendLegacy(int node, Signal signal) {
        int bytes = REQUEST_BYTES + signal.heapBytes();
        if (legacyBytes.computeIfAbsent(node, first -> 0) < MAX_QUEUED_BYTES / legacyBytes.size()) {
            legacyBytes.merge(node, bytes, Integer::sum);
            relayContext
                    .owner()
                    .eventBus()
                    .request(Addresses.signals(node), signal.toJson(), new DeliveryOptions().setSendTimeout(TIMEOUT_MS))
                    .onComplete(any -> legacyBytes.merge(node, -bytes, Integer::sum))
                    .onFailure(lost -> LOG.debug("a signal did not reach node {}", node, lost));
        }
    }

    void receiveLegacy(Message<JsonObject> message) {
        deliver(Signal.of(message.body()), this);
        message.reply(true);
    }
}
