// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Runs the {@link Rooms} of several nodes in simulated time, over a bus that delays, reorders and loses messages. */
final class SimulatedRooms {

    private static final long TICK_MS = 250;

    private record Task(long dueMs, long number, Runnable work) {}

    /** One process of a node. */
    final class Node implements Rooms.Host {
        final int id;
        final Rooms rooms;
        final Map<Room, Detail> watched = new HashMap<>();

        /** The newest complete list of each watched room. */
        final Map<Room, MemberList> lists = new HashMap<>();

        final List<Signals.Signal> signals = new ArrayList<>();
        final StringBuilder received = new StringBuilder();
        long maxBytes = Long.MAX_VALUE;

        private Node(int id) {
            this.id = id;
            this.rooms = new Rooms(id, this);
        }

        /** Runs a task and a flush, unless the process has ended. */
        void run(Consumer<Rooms> task) {
            if (nodes.get(id) == this) {
                task.accept(rooms);
                rooms.flush();
            }
        }

        void watch(Room room, Detail detail) {
            if (watched.getOrDefault(room, Detail.NONE) != detail) {
                watched.compute(room, (it, old) -> detail == Detail.NONE ? null : detail);
                lists.remove(room);
                run(it -> it.watch(room, detail));
                onChange(room);
            }
        }

        List<String> ids(Room room) {
            return lists.get(room).members().stream().map(Member::id).toList();
        }

        @Override
        public void onChange(Room room) {
            if (rooms.isComplete(room)) {
                lists.put(room, rooms.list(room));
                onList.accept(this, room);
            }
        }

        @Override
        public Future<Object> request(int to, JsonObject message) {
            Promise<Object> reply = Promise.promise();
            String text = message.encode();
            after(Rooms.REPLY_MS, () -> {
                if (!reply.future().isComplete()) {
                    run(it -> reply.fail("timeout"));
                }
            });
            Consumer<Object> respond = result -> carry(to, id, () -> run(it -> reply.tryComplete(result)));
            carry(id, to, () -> {
                Node other = nodes.get(to);
                if (other != null) {
                    other.received.append(text);
                    other.run(it -> respond.accept(it.receive(new JsonObject(text))));
                }
            });
            return reply.future();
        }

        @Override
        public long nowMs() {
            return nowMs;
        }

        @Override
        public int random() {
            return random.nextInt(Integer.MAX_VALUE);
        }

        @Override
        public boolean fits(long bytes) {
            return bytes < maxBytes;
        }

        @Override
        public void deliver(Signals.Signal signal) {
            signals.add(signal);
        }
    }

    final Map<Integer, Node> nodes = new TreeMap<>();

    /** The pairs of sender and receiver whose messages are lost. */
    final Set<List<Integer>> cuts = new HashSet<>();

    /** The percentage of messages that are lost, or arrive seconds late. */
    int lossPercent;

    BiConsumer<Node, Room> onList = (node, room) -> {};
    long nowMs = 1_000_000;

    private final Random random;
    private final Set<Integer> live = new HashSet<>();
    private final PriorityQueue<Task> tasks =
            new PriorityQueue<>(Comparator.comparingLong(Task::dueMs).thenComparingLong(Task::number));
    private long taskCount;

    SimulatedRooms(Random random, int count) {
        this.random = random;
        IntStream.rangeClosed(1, count).forEach(this::start);
        tick();
    }

    private void tick() {
        nodes.values().stream().filter(node -> !node.rooms.isIdle()).forEach(node -> node.run(Rooms::tick));
        after(TICK_MS, this::tick);
    }

    /** Starts a new process of a node, in place of any that runs. */
    void start(int id) {
        nodes.put(id, new Node(id));
        setFenced(id, false);
    }

    void setFenced(int id, boolean isFenced) {
        if (isFenced) {
            live.remove(id);
        } else {
            live.add(id);
        }
        nodes.values().forEach(node -> node.run(it -> it.setLiveNodes(live)));
    }

    private void carry(int from, int to, Runnable arrival) {
        if (cuts.contains(List.of(from, to))) {
            return;
        }
        if (random.nextInt(100) >= lossPercent) {
            after(1 + random.nextInt(20), arrival);
        } else if (random.nextBoolean()) {
            after(random.nextInt(12_000), arrival);
        }
    }

    void after(long delayMs, Runnable work) {
        tasks.add(new Task(nowMs + delayMs, taskCount++, work));
    }

    void pass(long ms) {
        long endMs = nowMs + ms;
        while (tasks.element().dueMs <= endMs) {
            Task task = tasks.remove();
            nowMs = task.dueMs;
            task.work.run();
        }
        nowMs = endMs;
    }
}
