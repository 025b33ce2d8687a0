// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.TestOptions;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares the lists and signals of simulated nodes with one table of all members. {@code -Dtailrace.seeds} runs more seeds. */
@Tag("slow")
final class RoomsModelTest {

    private static final int FIRST_SEED = TestOptions.seed();
    private static final int SEEDS = TestOptions.seedCount(30);
    private static final int NODES = 4;
    private static final List<Room> ROOMS = IntStream.range(0, 6)
            .mapToObj(key -> new Room(Uuid.ONE_UUID, key == 0 ? null : ByteBuffer.allocate(key - 1)))
            .toList();

    @Test
    void noMemberLeavesAndNoSignalIsLostWhileClientsMoveAndNodesRestart() {
        forEachSeed(Run::planned);
    }

    @Test
    void listsBecomeRightAfterLossesPartitionsAndKills() {
        forEachSeed(Run::faulty);
    }

    private static void forEachSeed(Consumer<Run> test) {
        for (int seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
            try {
                Run run = new Run(seed);
                test.accept(run);
                run.checkAllIsReleased();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("-Dtailrace.seed=" + seed + ": " + e.getMessage(), e);
            }
        }
    }

    private static final class Client {
        final Member first;
        final long joinedMs;
        SimulatedRooms.Node node;
        String data = "{}";

        Client(Member first, long joinedMs, SimulatedRooms.Node node) {
            this.first = first;
            this.joinedMs = joinedMs;
            this.node = node;
        }
    }

    private static final class Run {
        private final Random random;
        private final SimulatedRooms cluster;
        private final List<Client> clients = new ArrayList<>();
        private int serial;

        Run(int seed) {
            random = new Random(seed);
            cluster = new SimulatedRooms(random, NODES);
        }

        void planned() {
            cluster.onList = (node, room) -> {
                if (node.watched.get(room).includes(Detail.MEMBERS)) {
                    Set<String> listed = Set.copyOf(node.ids(room));
                    assertThat(in(room).filter(it -> cluster.nowMs - it.joinedMs > 500)
                                    .map(it -> it.first.id())
                                    .filter(id -> !listed.contains(id)))
                            .as("missing at node %d", node.id)
                            .isEmpty();
                }
            };
            for (int step = 0; step < 150; step++) {
                switch (random.nextInt(20)) {
                    case 0 -> restart(anyNode());
                    case 1 -> checkSignals();
                    default -> act();
                }
            }
            cluster.pass(15_000);
            checkLists(it -> it.id() + it.data() + it.sinceMs());
        }

        void faulty() {
            cluster.lossPercent = random.nextInt(15);
            for (int step = 0; step < 200; step++) {
                SimulatedRooms.Node node = anyNode();
                switch (random.nextInt(40)) {
                    case 0 -> cluster.cuts.add(List.of(node.id, anyNode().id));
                    case 1 -> cluster.cuts.clear();
                    case 2 -> cluster.setFenced(node.id, random.nextBoolean());
                    case 3 -> {
                        cluster.start(node.id);
                        clients.removeIf(it -> it.node == node && random.nextBoolean());
                        clients.stream().filter(it -> it.node == node).forEach(it -> move(it, anyNode()));
                    }
                    case 4 -> node.maxBytes = random.nextInt(10_000);
                    case 5 -> cluster.pass(random.nextInt(20_000));
                    case 6 -> node.run(it -> it.signal(new Signals.Signal(anyRoom(), "", "{}")));
                    default -> act();
                }
            }
            cluster.lossPercent = 0;
            cluster.cuts.clear();
            for (SimulatedRooms.Node node : cluster.nodes.values()) {
                node.maxBytes = Long.MAX_VALUE;
                cluster.setFenced(node.id, false);
            }
            cluster.pass(45_000);
            checkLists(it -> it.id() + it.data());
            checkSignals();
        }

        private void act() {
            SimulatedRooms.Node node = anyNode();
            Client client = clients.isEmpty() ? null : clients.get(random.nextInt(clients.size()));
            switch (client == null ? 0 : random.nextInt(8)) {
                case 0, 1 -> {
                    Member member = new Member("m" + serial++, anyRoom(), "", "", "{}", wallMs(node));
                    clients.add(new Client(member, cluster.nowMs, node));
                    node.run(it -> it.enter(member));
                }
                case 2, 3 -> {
                    clients.remove(client);
                    client.node.run(it -> it.leave(client.first.id(), random.nextBoolean()));
                }
                case 4 -> {
                    client.data = "{\"n\":" + serial++ + "}";
                    client.node.run(it -> it.update(member(client, wallMs(client.node))));
                }
                case 5 -> move(client, node);
                default -> {
                    Room room = anyRoom();
                    do {
                        node.watch(room, Detail.values()[random.nextInt(4)]);
                        cluster.pass(random.nextInt(25));
                    } while (random.nextBoolean());
                }
            }
            cluster.pass(random.nextInt(random.nextInt(4) == 0 ? 1_000 : 10));
        }

        private void move(Client client, SimulatedRooms.Node to) {
            SimulatedRooms.Node from = client.node;
            client.node = to;
            cluster.pass(NODES * 5); // a connection takes longer than the clocks differ
            to.run(it -> it.enter(member(client, wallMs(to))));
            cluster.pass(random.nextInt(300));
            from.run(it -> it.leave(client.first.id(), false));
        }

        private void restart(SimulatedRooms.Node node) {
            clients.stream()
                    .filter(it -> it.node == node)
                    .forEach(it -> move(it, cluster.nodes.get(1 + node.id % NODES)));
            cluster.pass(300);
            cluster.nodes.remove(node.id);
            cluster.setFenced(node.id, true);
            cluster.pass(random.nextInt(8_000));
            cluster.start(node.id);
        }

        /** A node that has its first list gets each later signal, in order. A node without listeners gets none. */
        private void checkSignals() {
            cluster.pass(500);
            SimulatedRooms.Node sender = anyNode();
            List<Signals.Signal> sent = Stream.generate(() -> new Signals.Signal(anyRoom(), "u" + serial++, "{}"))
                    .limit(8)
                    .toList();
            cluster.nodes.values().forEach(node -> node.signals.clear());
            sent.forEach(signal -> sender.run(it -> it.signal(signal)));
            cluster.pass(1_000);
            for (SimulatedRooms.Node node : cluster.nodes.values()) {
                assertThat(node.signals)
                        .as("signals at node %d", node.id)
                        .isEqualTo(sent.stream()
                                .filter(it -> node != sender)
                                .filter(it -> node.watched.get(it.room()) == Detail.SIGNALS
                                        || node.watched.get(it.room().whole()) == Detail.SIGNALS)
                                .toList());
            }
        }

        private void checkLists(Function<Member, String> compared) {
            Map<Room, List<String>> orders = new HashMap<>();
            cluster.nodes
                    .values()
                    .forEach(node -> node.watched.forEach((room, detail) -> {
                        List<String> expected = in(room).map(it -> compared.apply(member(it, it.first.sinceMs())))
                                .toList();
                        assertThat(node.lists.get(room).size()).isEqualTo(expected.size());
                        if (detail.includes(Detail.MEMBERS)) {
                            assertThat(node.lists.get(room).members())
                                    .map(compared)
                                    .containsExactlyInAnyOrderElementsOf(expected);
                            assertThat(node.ids(room)).isEqualTo(orders.computeIfAbsent(room, node::ids));
                        }
                    }));
        }

        void checkAllIsReleased() {
            cluster.nodes.values().forEach(node -> ROOMS.forEach(room -> node.watch(room, Detail.NONE)));
            clients.forEach(client -> client.node.run(it -> it.leave(client.first.id(), false)));
            cluster.pass(20_000);
            assertThat(cluster.nodes.values()).allMatch(node -> node.rooms.isIdle() && node.rooms.heapBytes() == 0);
        }

        private Stream<Client> in(Room room) {
            return clients.stream()
                    .filter(it -> room.key() == null || it.first.room().equals(room));
        }

        private static Member member(Client client, long sinceMs) {
            return new Member(client.first.id(), client.first.room(), "", "", client.data, sinceMs);
        }

        private long wallMs(SimulatedRooms.Node node) {
            return cluster.nowMs + 5L * node.id;
        }

        private SimulatedRooms.Node anyNode() {
            return cluster.nodes.get(1 + random.nextInt(NODES));
        }

        private Room anyRoom() {
            return ROOMS.get(random.nextInt(ROOMS.size()));
        }
    }
}
