// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

final class RoomsTest {

    private static final Room ROOM = new Room(Uuid.ONE_UUID, ByteBuffer.wrap(new byte[] {7}));
    private static final Signals.Signal SIGNAL = new Signals.Signal(ROOM, "mira", "{}");

    private final SimulatedRooms cluster = new SimulatedRooms(new Random(1), 3);
    private final SimulatedRooms.Node one = cluster.nodes.get(1);
    private final SimulatedRooms.Node two = cluster.nodes.get(2);
    private final SimulatedRooms.Node three = cluster.nodes.get(3);

    private Member member(String id) {
        return new Member(id, ROOM, "mira", "", "{}", cluster.nowMs);
    }

    private void enter(SimulatedRooms.Node node, String prefix, int count) {
        node.run(it -> IntStream.range(0, count).forEach(i -> it.enter(member(prefix + i))));
        cluster.pass(500);
    }

    private void watch(SimulatedRooms.Node node, Detail detail) {
        node.watch(ROOM, detail);
        cluster.pass(500);
    }

    @Test
    void aNodeThatDoesNotWatchGetsNoMembersOrSignalsAndKeepsNothing() {
        watch(two, Detail.SIGNALS);
        enter(one, "a", 1_000);
        one.run(it -> IntStream.range(0, 1_000).forEach(i -> it.signal(SIGNAL)));
        cluster.pass(1_000);

        assertThat(two.signals).hasSize(1_000);
        assertThat(three.received).doesNotContain("mira").hasSizeLessThan(2_000);
        assertThat(three.rooms.heapBytes()).isZero();
    }

    @Test
    void aCountNeedsNoMembers() {
        enter(one, "a", 300);
        watch(two, Detail.COUNT);

        assertThat(two.lists.get(ROOM).size()).isEqualTo(300);
        assertThat(two.received).doesNotContain("mira");
    }

    @Test
    void aLargeRoomKeepsItsListAndCountWhileMembersMove() {
        enter(one, "a", 2_000);
        enter(two, "b", 2_000);
        watch(three, Detail.MEMBERS);
        List<Member> first = three.lists.get(ROOM).members();
        assertThat(three.ids(ROOM)).hasSize(250).startsWith("a0", "a1", "a2");
        assertThat(three.rooms.heapBytes()).isLessThan(300_000);
        cluster.onList =
                (node, room) -> assertThat(node.lists.get(room).members()).isEqualTo(first);

        enter(two, "a", 2_000);
        one.run(it -> IntStream.range(0, 2_000).forEach(i -> it.leave("a" + i, false)));
        cluster.pass(1_000);
        assertThat(three.lists.get(ROOM).size()).isEqualTo(4_000);
        cluster.pass(10_000);
        assertThat(three.lists.get(ROOM).size()).isEqualTo(4_000);
        assertThat(one.rooms.heapBytes()).isZero();
    }

    @Test
    void theMembersOfADeadNodeHaveTheGracePeriodToReturnToTheirPlaces() {
        enter(one, "a", 2);
        watch(three, Detail.MEMBERS);
        Member before = three.lists.get(ROOM).members().getFirst();
        cluster.nodes.remove(1);
        cluster.setFenced(1, true);
        cluster.pass(4_000);
        enter(two, "a", 1);
        assertThat(three.ids(ROOM)).containsExactly("a0", "a1");

        cluster.pass(1_000);
        assertThat(three.lists.get(ROOM).members()).containsExactly(before);
    }

    /** A node registers before its gateway starts, so the other nodes greet it in vain. */
    @Test
    void theFirstListWaitsForANodeThatHasStartedLate() {
        SimulatedRooms pair = new SimulatedRooms(new Random(1), 1);
        pair.setFenced(2, false);
        pair.pass(Rooms.REPLY_MS + 500);
        pair.start(2);
        pair.pass(500);

        pair.onList = (node, room) -> assertThat(node.ids(room)).containsExactly("a0");
        pair.nodes.get(2).run(it -> it.enter(member("a0")));
        pair.nodes.get(1).watch(ROOM, Detail.MEMBERS);
        pair.pass(500);
        assertThat(pair.nodes.get(1).lists).containsKey(ROOM);
    }

    @Test
    void aFencedNodeThatRespondsKeepsItsMembers() {
        enter(one, "a", 1);
        watch(three, Detail.MEMBERS);
        cluster.onList = (node, room) -> assertThat(node.ids(room)).containsExactly("a0");
        cluster.setFenced(1, true);
        cluster.pass(30_000);
        watch(two, Detail.MEMBERS);

        assertThat(two.lists).containsKey(ROOM);
    }

    @Test
    void aNodeThatIsCutOffLosesItsMembersAndThenDelaysNoList() {
        enter(one, "a", 1);
        watch(three, Detail.MEMBERS);
        cluster.cuts.add(List.of(1, 3));
        cluster.pass(Rooms.SILENCE_MS + 500);
        assertThat(three.ids(ROOM)).isEmpty();
        three.watch(ROOM.whole(), Detail.MEMBERS);
        cluster.pass(200);
        assertThat(three.ids(ROOM.whole())).isEmpty();

        cluster.cuts.clear();
        cluster.pass(7_000);
        assertThat(three.ids(ROOM)).containsExactly("a0");
    }

    @Test
    void membersWithoutMemoryAreCountedAndListedLater() {
        three.maxBytes = 10_000;
        enter(one, "a", 100);
        watch(three, Detail.MEMBERS);
        assertThat(three.rooms.heapBytes()).isLessThan(11_000);
        assertThat(three.lists.get(ROOM).size()).isEqualTo(100);

        three.maxBytes = Long.MAX_VALUE;
        cluster.pass(31_000);
        assertThat(three.ids(ROOM)).hasSize(100);
    }

    @Test
    void signalsToManyRoomsAndASilentNodeTakeBoundedMemory() {
        cluster.nodes.remove(3);
        String data = "x".repeat(1_000);
        one.run(it -> IntStream.range(0, 30_000)
                .forEach(i -> it.signal(new Signals.Signal(new Room(new Uuid(5, i), null), "", data))));

        assertThat(one.rooms.heapBytes()).isLessThan(12 << 20);
    }
}
