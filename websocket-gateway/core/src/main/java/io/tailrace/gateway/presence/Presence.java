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
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.Shareable;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The presence lists of the whole cluster, which all event loops of this node share. Each node sends its own members to
 * every other one, so each has the complete lists. Thread-safe.
 *
 * <p>A node has at most one message in flight to each other node. Changes in the meantime go into the next message,
 * which omits members that have joined and left again. After a failure the node sends all of its members again.
 */
public final class Presence implements Shareable {

    private static final Logger LOG = LoggerFactory.getLogger(Presence.class);

    /**
     * How long a member stays in the presence list after its connection or its node has failed, because most clients
     * reconnect.
     */
    static final long GRACE_MS = 5_000;

    /** How often a node with members sends a heartbeat and retries failed messages. */
    private static final long BEAT_MS = 5_000;

    /**
     * If no message arrives from a node for this long, its members are removed, even if the cluster's metadata lists
     * the node as alive.
     */
    private static final long SILENCE_MS = 3 * BEAT_MS + 1_000;

    private static final long ANSWER_MS = 5_000;

    /**
     * How long changes of a presence list are collected before its watchers are notified. Rooms with many watchers use
     * the longer delay below.
     */
    private static final long PACE_MS = 100;

    private static final long SLOW_PACE_MS = 1_000;
    private static final int MANY_WATCHERS = 100;

    /** The number of watchers that are notified before other tasks of the event loop may run. */
    private static final int AT_ONCE = 128;

    private static final long MAX_HEAP_BYTES =
            Math.max(8L << 20, Runtime.getRuntime().maxMemory() / 8);

    private final Vertx vertx;
    private final int nodeId;
    private final MetadataView metadata;
    private final Context context;
    private final Attendance attendance = new Attendance();
    private final Map<String, Own> own = new HashMap<>();
    private final Map<Integer, PeerLink> links = new HashMap<>();
    private final Map<Integer, PeerMembers> peers = new HashMap<>();
    private final Map<Room, Watched> watched = new HashMap<>();

    /**
     * The nodes that have gone offline and are in their grace period. Their members are removed when it ends, unless
     * the node is back.
     */
    private final Set<Integer> missed = new HashSet<>();

    private final AtomicBoolean looks = new AtomicBoolean();
    private volatile long heapBytes;

    /** The members of other nodes cannot be refused, so they count against new clients instead. */
    private final Reservation memory = GatewayMemory.ofThisProcess().reserve(Use.PRESENCE, "", 0);

    /** A field, because Vert.x refers to its close hooks weakly. */
    private final Closeable closeHook = done -> {
        synchronized (memory) {
            memory.close();
        }
        done.succeed();
    };

    private boolean beats;

    /** The state of a presence member that is connected to this node. {@code times} counts its open subscriptions. */
    private static final class Own {
        private int times;

        /**
         * Counts how often the member has disconnected. A grace-period timer removes the member only if this has not
         * changed, so the timer of an earlier disconnect has no effect.
         */
        private int left;
    }

    /** The listeners for changes of one room's presence list, grouped by event loop. */
    private static final class Watched {
        private final Map<Context, Set<Consumer<MemberList>>> watchers = new HashMap<>();
        private boolean due;

        private int size() {
            return watchers.values().stream().mapToInt(Set::size).sum();
        }
    }

    private Presence(Vertx vertx, int nodeId, MetadataView metadata) {
        this.vertx = vertx;
        this.nodeId = nodeId;
        this.metadata = metadata;
        this.context = ((VertxInternal) vertx).createEventLoopContext();
        ((VertxInternal) vertx).addCloseHook(closeHook);
        context.runOnContext(here -> vertx.eventBus()
                .<JsonObject>consumer(Addresses.presence(nodeId))
                .handler(this::hear));
        metadata.onChange(image -> {
            if (looks.compareAndSet(false, true)) {
                context.runOnContext(here -> {
                    looks.set(false);
                    look();
                });
            }
        });
    }

    /** Returns this node's instance. */
    public static Presence of(Vertx vertx, int nodeId, MetadataView metadata) {
        return vertx.sharedData()
                .<Integer, Presence>getLocalMap("tailrace.presence")
                .computeIfAbsent(nodeId, it -> new Presence(vertx, nodeId, metadata));
    }

    /** Returns true if the presence lists have reached their memory limit, so that no further member may be added. */
    public boolean isFull() {
        return heapBytes > MAX_HEAP_BYTES;
    }

    /** Adds a member. Each call needs a matching {@link #leave}. */
    public void enter(Member member) {
        context.runOnContext(here -> {
            own.computeIfAbsent(member.id(), id -> new Own()).times++;
            attendance.add(nodeId, member);
            changed(member.id());
        });
    }

    /** Replaces the data of a member that has entered at this node. */
    public void update(Member member) {
        context.runOnContext(here -> {
            if (own.containsKey(member.id())) {
                attendance.add(nodeId, member);
                changed(member.id());
            }
        });
    }

    /**
     * Removes one subscription of a member. After the last one, the member leaves the presence list.
     *
     * @param forGood true if the client has said goodbye, so that it leaves at once; otherwise it stays for a grace
     *     period, in case it reconnects
     */
    public void leave(String id, boolean forGood) {
        context.runOnContext(here -> {
            Own it = own.get(id);
            if (it == null || --it.times > 0) {
                return;
            }
            int departure = ++it.left;
            if (forGood) {
                end(id, it, departure);
            } else {
                vertx.setTimer(GRACE_MS, late -> end(id, it, departure));
            }
        });
    }

    private void end(String id, Own it, int departure) {
        if (it.times == 0 && it.left == departure && own.remove(id, it)) {
            attendance.remove(nodeId, id);
            changed(id);
        }
    }

    /**
     * Returns the current members of a room.
     *
     * @param most the maximum number of members in the list
     */
    public Future<MemberList> list(Room room, int most) {
        Promise<MemberList> answer =
                ((VertxInternal) vertx).getOrCreateContext().promise();
        context.runOnContext(here -> answer.complete(attendance.list(room, most)));
        return answer.future();
    }

    /**
     * Registers a watcher of a room's presence list. It is called on the caller's context, first with the current list
     * and then after changes.
     */
    public void watch(Room room, Context caller, Consumer<MemberList> watcher) {
        context.runOnContext(here -> {
            watched.computeIfAbsent(room, it -> new Watched())
                    .watchers
                    .computeIfAbsent(caller, it -> new LinkedHashSet<>())
                    .add(watcher);
            MemberList now = attendance.list(room, MemberList.LISTED);
            caller.runOnContext(there -> watcher.accept(now));
        });
    }

    /** Unregisters a watcher. A notification that is already queued may still reach it. */
    public void unwatch(Room room, Context caller, Consumer<MemberList> watcher) {
        context.runOnContext(here -> {
            Watched it = watched.get(room);
            Set<Consumer<MemberList>> there = it == null ? null : it.watchers.get(caller);
            if (it != null && there != null && there.remove(watcher) && there.isEmpty()) {
                it.watchers.remove(caller);
                if (it.watchers.isEmpty()) {
                    watched.remove(room);
                }
            }
        });
    }

    private void changed(String id) {
        meetPeers();
        links.values().forEach(link -> link.changed(id));
        publish();
    }

    /** Schedules the notification of the watchers of all rooms whose members have changed. */
    private void publish() {
        heapBytes = attendance.heapBytes();
        synchronized (memory) {
            memory.resize(heapBytes);
        }
        for (Room room : attendance.takeChanged()) {
            Watched it = watched.get(room);
            if (it != null && !it.due) {
                it.due = true;
                vertx.setTimer(it.size() > MANY_WATCHERS ? SLOW_PACE_MS : PACE_MS, now -> {
                    it.due = false;
                    MemberList list = attendance.list(room, MemberList.LISTED);
                    it.watchers.forEach((loop, some) -> {
                        List<Consumer<MemberList>> all = List.copyOf(some);
                        loop.runOnContext(there -> tell(loop, all, list));
                    });
                });
            }
        }
        if (!beats && !attendance.isEmpty()) {
            beats = true;
            vertx.setTimer(BEAT_MS, now -> beat());
        }
    }

    private static void tell(Context loop, List<Consumer<MemberList>> watchers, MemberList list) {
        int some = Math.min(AT_ONCE, watchers.size());
        watchers.subList(0, some).forEach(watcher -> watcher.accept(list));
        if (some < watchers.size()) {
            loop.runOnContext(next -> tell(loop, watchers.subList(some, watchers.size()), list));
        }
    }

    private void beat() {
        beats = false;
        meetPeers();
        links.values().forEach(PeerLink::beat);
        long nowMs = SteadyClock.nowMs();
        Map.copyOf(peers).forEach((node, peer) -> {
            if (nowMs - peer.heardMs() > SILENCE_MS) {
                forget(node);
            }
        });
        publish();
    }

    private boolean isAway(int node) {
        BrokerImage broker = metadata.image().brokers().get(node);
        return broker == null || broker.fenced();
    }

    /**
     * Handles a change of the cluster's metadata: connects to new nodes, and starts the grace period for the members of
     * nodes that have gone offline.
     */
    private void look() {
        if (!attendance.isEmpty()) {
            meetPeers();
            for (int node : attendance.nodes()) {
                if (node != nodeId && isAway(node) && missed.add(node)) {
                    vertx.setTimer(GRACE_MS, late -> {
                        missed.remove(node);
                        if (isAway(node)) {
                            forget(node);
                        }
                    });
                }
            }
        }
    }

    private void forget(int node) {
        peers.remove(node);
        attendance.at(node).forEach(id -> attendance.remove(node, id));
        publish();
    }

    /**
     * Keeps a {@link PeerLink} to each live node. A node that comes back gets a new link, and so a full resend of this
     * node's members.
     */
    private void meetPeers() {
        links.keySet().removeIf(this::isAway);
        if (!own.isEmpty()) {
            for (int node : metadata.image().brokers().keySet()) {
                if (node != nodeId && !isAway(node) && !links.containsKey(node)) {
                    PeerLink link = new PeerLink(
                            id -> own.containsKey(id) ? attendance.find(id) : null,
                            own::keySet,
                            message -> ask(node, message));
                    links.put(node, link);
                    link.beat();
                }
            }
        }
    }

    private Future<Boolean> ask(int node, JsonObject message) {
        return vertx.eventBus()
                .<Boolean>request(
                        Addresses.presence(node),
                        message.put("from", nodeId),
                        new DeliveryOptions().setSendTimeout(ANSWER_MS))
                .map(Message::body)
                .onFailure(lost ->
                        LOG.debug("node {} does not know the members of this one; they are sent again", node, lost));
    }

    /** Handles another node's message about its members. */
    private void hear(Message<JsonObject> message) {
        JsonObject report = message.body();
        int node = report.getInteger("from");
        boolean understood = peers.computeIfAbsent(node, it -> new PeerMembers(attendance, node))
                .hear(report, SteadyClock.nowMs());
        publish();
        message.reply(understood);
    }
}
