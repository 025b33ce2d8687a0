// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

final class AttendanceTest {

    private static final Room TOPIC = new Room(Uuid.ONE_UUID, null);
    private static final Room SEVEN = new Room(Uuid.ONE_UUID, ByteBuffer.wrap(new byte[] {7}));

    private final Attendance attendance = new Attendance();

    private static Member member(String id, Room room, long sinceMs) {
        return new Member(id, room, "mira", "", "{}", sinceMs);
    }

    private List<String> in(Room room) {
        return attendance.list(room, 10).members().stream().map(Member::id).toList();
    }

    @Test
    void showsThoseOfAKeyInTheWholeTopicToo() {
        attendance.add(1, member("a", SEVEN, 1));
        attendance.add(1, member("b", TOPIC, 2));

        assertThat(in(SEVEN)).containsExactly("a");
        assertThat(in(TOPIC)).containsExactly("a", "b");
        assertThat(attendance.takeChanged()).containsExactlyInAnyOrder(SEVEN, TOPIC);
    }

    @Test
    void aMemberThatChangesItsNodeNeverLeaves() {
        attendance.add(1, member("a", SEVEN, 1));
        attendance.takeChanged();
        attendance.add(2, member("a", SEVEN, 9));
        attendance.remove(1, "a");

        assertThat(attendance.takeChanged()).isEmpty();
        assertThat(attendance.list(SEVEN, 10).members()).containsExactly(member("a", SEVEN, 1));

        attendance.remove(2, "a");
        assertThat(in(TOPIC)).isEmpty();
        assertThat(attendance.isEmpty()).isTrue();
        assertThat(attendance.heapBytes()).isZero();
    }

    @Test
    void aListHasALimitAndCountsTheOthers() {
        for (int i = 0; i < 5; i++) {
            attendance.add(1, member("m" + i, TOPIC, i));
        }
        MemberList before = attendance.list(TOPIC, 3);
        assertThat(before.members()).hasSize(3);
        assertThat(before.more()).isEqualTo(2);

        attendance.remove(1, "m1");
        MemberList after = attendance.list(TOPIC, 3);
        assertThat(after.since(before).left()).containsExactly("m1");
        assertThat(after.since(before).joined())
                .as("the next one moves up")
                .extracting(Member::id)
                .containsExactly("m3");
        assertThat(after.more()).isEqualTo(1);
    }

    /** Two nodes, and a bus that loses messages and answers. */
    @Test
    void anotherNodeLearnsOfAllMembersWhateverTheBusLoses() {
        for (int seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            Attendance there = new Attendance();
            PeerMembers[] hearer = {new PeerMembers(there, 1)};
            Set<String> here = new HashSet<>();
            int[] losses = {random.nextInt(10)};
            Deque<Runnable> later = new ArrayDeque<>();
            PeerLink link = new PeerLink(
                    id -> here.contains(id) ? member(id, SEVEN, 1) : null, () -> new ArrayList<>(here), message -> {
                        boolean lost = losses[0] > 0 && random.nextInt(3) == 0;
                        boolean unheard = lost && random.nextBoolean();
                        losses[0] -= lost ? 1 : 0;
                        Promise<Boolean> answer = Promise.promise();
                        later.add(() -> {
                            boolean understood = unheard || hearer[0].hear(new JsonObject(message.encode()), 0);
                            if (lost) {
                                answer.fail("lost");
                            } else {
                                answer.complete(understood);
                            }
                        });
                        return answer.future();
                    });
            link.beat();
            for (int i = 0; i < 600; i++) {
                String id = "m" + random.nextInt(400);
                if (!here.remove(id)) {
                    here.add(id);
                }
                link.changed(id);
                if (random.nextInt(5) == 0 && !later.isEmpty()) {
                    later.remove().run();
                }
                if (random.nextInt(300) == 0) {
                    there.at(1).forEach(gone -> there.remove(1, gone)); // given up for dead
                    hearer[0] = new PeerMembers(there, 1);
                }
            }
            losses[0] = 0;
            for (int beats = 0; beats < 4; beats++) {
                while (!later.isEmpty()) {
                    later.remove().run();
                }
                link.beat();
            }
            assertThat(there.at(1)).as("seed %d", seed).isEqualTo(here);
        }
    }
}
