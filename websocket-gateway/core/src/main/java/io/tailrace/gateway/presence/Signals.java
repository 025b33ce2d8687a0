// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import io.vertx.core.Context;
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

/**
 * Passes signals, which are transient messages such as typing indicators and cursor positions, to the listeners of a
 * room. Nothing is stored, and signals are dropped when a queue is full. Thread-safe.
 */
public final class Signals {

    /** The limit for the signals that wait for an event loop. */
    private static final int MAX_QUEUED_BYTES = 8 << 20;

    private static final int OVERHEAD_BYTES = 250;
    private static final int LISTENER_BYTES = 8;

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
}
