// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import io.tailrace.cluster.bus.Addresses;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.gateway.memory.GatewayMemory;
import io.tailrace.gateway.memory.GatewayMemory.Reservation;
import io.tailrace.gateway.memory.GatewayMemory.Use;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.Shareable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The presence lists and signals of the cluster, which all event loops of this node share. It runs {@link Rooms} on one
 * event loop, and connects it to the event bus. Thread-safe.
 */
public final class Presence implements Shareable {

    private static final Logger LOG = LoggerFactory.getLogger(Presence.class);

    private static final long TICK_MS = 250;

    /** Messages are collected for a millisecond per this many other nodes, so their rate does not grow with the cluster. */
    private static final int PEERS_PER_MS = 3;

    /** How long a room stays watched after a read, because clients without WebSockets read it every few seconds. */
    private static final long RETAIN_MS = 10_000;

    private static final int MAX_RETAINED_BYTES = 1 << 20;
    private static final int RETAINED_BYTES = 1_000;

    /** Further copies are kept up to this use of the gateway's budget, so new clients are refused first. */
    private static final double MAX_UTILIZATION = 1.1;

    private final VertxInternal vertx;
    private final MetadataView metadata;
    private final Context context;
    private final Rooms rooms;
    private final RoomWatchers watchers;
    private final Signals signals;
    private final AtomicBoolean isImageDue = new AtomicBoolean();
    private final GatewayMemory budget;
    private final Reservation memory;
    private volatile long memberBytes;
    private volatile boolean isClosed;
    private long retainedBytes;
    private boolean isFlushDue;
    private boolean isTickDue;

    /** A field, because Vert.x refers to its close hooks weakly. */
    private final Closeable closeHook = done -> {
        close();
        done.succeed();
    };

    private Presence(Vertx vertx, int nodeId, MetadataView metadata) {
        this.vertx = (VertxInternal) vertx;
        this.metadata = metadata;
        this.budget = GatewayMemory.of(vertx);
        this.memory = budget.reserve(Use.PRESENCE, "", 0);
        this.context = this.vertx.createEventLoopContext();
        this.rooms = new Rooms(nodeId, new BusHost());
        this.watchers = new RoomWatchers(vertx, rooms);
        this.signals = new Signals(context, this::relay);
        this.vertx.addCloseHook(closeHook);
        context.runOnContext(here -> vertx.eventBus().consumer(Addresses.presence(nodeId), this::receive));
        metadata.onChange(image -> onImage());
        onImage();
    }

    /** Returns this node's instance. */
    public static Presence of(Vertx vertx, int nodeId, MetadataView metadata) {
        return vertx.sharedData()
                .<Integer, Presence>getLocalMap("tailrace.presence")
                .computeIfAbsent(nodeId, it -> new Presence(vertx, nodeId, metadata));
    }

    private void close() {
        isClosed = true;
        synchronized (memory) {
            memory.close();
        }
    }

    public Signals signals() {
        return signals;
    }

    /** Returns true if this node's members have reached their memory limit, so that no further one may be added. */
    public boolean isFull() {
        return memberBytes > budget.maxPresenceBytes();
    }

    /** Adds a member. Each call needs a matching {@link #leave}. */
    public void enter(Member member) {
        run(() -> rooms.enter(member));
    }

    /** Replaces the data of a member that has entered at this node. */
    public void update(Member member) {
        run(() -> rooms.update(member));
    }

    /**
     * Removes one subscription of a member. After the last one, the member leaves the presence list.
     *
     * @param forGood true if the client has said goodbye, so that it leaves at once; otherwise it stays for a grace
     *     period, in case it reconnects or has moved
     */
    public void leave(String id, boolean forGood) {
        run(() -> rooms.leave(id, forGood));
    }

    /** Returns the current members of a room. */
    public Future<MemberList> list(Room room) {
        return read(room, Detail.MEMBERS);
    }

    /** Returns the number of a room's members, without copying them from other nodes. */
    Future<Integer> count(Room room) {
        return read(room, Detail.COUNT).map(MemberList::size);
    }

    private Future<MemberList> read(Room room, Detail detail) {
        ContextInternal caller = vertx.getOrCreateContext();
        Promise<MemberList> first = caller.promise();
        var watcher = new RoomWatchers.Watcher(caller, detail, first::tryComplete);
        run(() -> watchers.add(room, watcher));
        return first.future()
                .onComplete(any -> run(() -> {
                    retain(room, detail);
                    watchers.remove(room, watcher);
                }));
    }

    private void retain(Room room, Detail detail) {
        int bytes = RETAINED_BYTES + room.keyBytes();
        if (retainedBytes < MAX_RETAINED_BYTES && !isClosed && !budget.isFull()) {
            retainedBytes += bytes;
            watchers.retain(room, detail);
            vertx.setTimer(RETAIN_MS, due -> {
                retainedBytes -= bytes;
                watchers.release(room, detail);
                scheduleFlush();
            });
        }
    }

    /**
     * Registers a watcher of a room's presence list. It is called on the caller's context, first when the other nodes
     * have sent their members, and then after changes.
     *
     * @param listener gets the room's signals, at the latest from the first list on; null for none
     * @return ends the watch; a list or signal that is already queued may still arrive
     */
    public Runnable watch(
            Room room, Context caller, Consumer<MemberList> consumer, Signals.@Nullable Listener listener) {
        var watcher = new RoomWatchers.Watcher(caller, listener == null ? Detail.MEMBERS : Detail.SIGNALS, consumer);
        if (listener != null) {
            signals.listen(room, listener);
        }
        run(() -> watchers.add(room, watcher));
        return () -> {
            if (listener != null) {
                signals.remove(room, listener);
            }
            run(() -> watchers.remove(room, watcher));
        };
    }

    private void relay(Signals.Signal signal) {
        rooms.signal(signal);
        scheduleFlush();
    }

    private void receive(Message<JsonObject> message) {
        scheduleFlush();
        message.reply(rooms.receive(message.body()));
    }

    private void onImage() {
        if (!isClosed && isImageDue.compareAndSet(false, true)) {
            run(() -> {
                isImageDue.set(false);
                rooms.setLiveNodes(metadata.image().brokers().values().stream()
                        .filter(node -> !node.fenced())
                        .map(BrokerImage::id)
                        .collect(Collectors.toSet()));
            });
        }
    }

    private void run(Runnable task) {
        context.runOnContext(here -> {
            task.run();
            scheduleFlush();
        });
    }

    private void scheduleFlush() {
        memberBytes = rooms.memberBytes();
        if (isFlushDue || isClosed) {
            return;
        }
        isFlushDue = true;
        long delayMs = rooms.peers() / PEERS_PER_MS;
        if (delayMs == 0) {
            context.runOnContext(next -> flush());
        } else {
            vertx.setTimer(delayMs, due -> flush());
        }
    }

    private void flush() {
        isFlushDue = false;
        if (isClosed) {
            return;
        }
        rooms.flush();
        watchers.flush();
        synchronized (memory) {
            memory.resize(rooms.heapBytes());
        }
        if (!isTickDue && !rooms.isIdle()) {
            isTickDue = true;
            vertx.setTimer(TICK_MS, due -> {
                isTickDue = false;
                rooms.tick();
                scheduleFlush();
            });
        }
    }

    private final class BusHost implements Rooms.Host {

        @Override
        public long nowMs() {
            return SteadyClock.nowMs();
        }

        @Override
        public int random() {
            return ThreadLocalRandom.current().nextInt(Integer.MAX_VALUE);
        }

        @Override
        public boolean fits(long bytes) {
            // The copies of other nodes' members may always take as much as this node's own.
            return bytes < budget.maxPresenceBytes() || budget.utilization() < MAX_UTILIZATION;
        }

        @Override
        public Future<Object> request(int node, JsonObject message) {
            return vertx.eventBus()
                    .request(Addresses.presence(node), message, new DeliveryOptions().setSendTimeout(Rooms.REPLY_MS))
                    .map(Message::body)
                    .onFailure(
                            lost -> LOG.debug("node {} missed a message about presence; all is sent again", node, lost))
                    .onComplete(any -> scheduleFlush());
        }

        @Override
        public void deliver(Signals.Signal signal) {
            signals.deliver(signal, this);
        }

        @Override
        public void onChange(Room room) {
            watchers.onChange(room);
        }
    }
}
