// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.mirror.GroupPlan.Position;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class GroupPlanTest {
    private final Map<Integer, Position> source = new HashMap<>();
    private final Map<Integer, Position> here = new HashMap<>();
    private Map<Integer, Long> ends = Map.of(0, 100L, 1, 100L);
    private boolean hasMembers;
    private Map<Integer, Long> remembered;
    private String mark = MirrorMarks.NONE;

    private static Position at(long offset) {
        return new Position(offset, "");
    }

    private GroupPlan round() {
        return round(Integer.MAX_VALUE);
    }

    /** Carries out a plan in the order of {@link GroupCopy}, and crashes after that many writes. */
    private GroupPlan round(int writes) {
        GroupPlan plan = GroupPlan.of(source, hasMembers, here, ends, remembered, mark);
        if (writes > 0 && plan.hasChanges()) {
            mark = GroupPlan.CHANGING;
        }
        if (writes > 1) {
            plan.commits().forEach((partition, offset) -> here.put(partition, at(offset)));
        }
        if (writes > 2) {
            here.keySet().removeAll(plan.deletions());
        }
        if (writes > 3) {
            mark = plan.mark();
        }
        remembered = writes > 4 ? plan.copied() : null;
        return plan;
    }

    @Test
    void offsetsFollowTheSourceThroughResetsDeletionsAndCrashes() {
        for (int seed = 0; seed < 500; seed++) {
            Random random = new Random(seed);
            for (int step = 0; step < 10; step++) {
                hasMembers = random.nextInt(4) == 0;
                if (random.nextInt(3) == 0) {
                    source.remove(random.nextInt(2));
                } else {
                    source.put(random.nextInt(2), at(random.nextInt(5)));
                }
                assertThat(round(random.nextInt(8)).keepsOwn())
                        .as("seed %d", seed)
                        .isFalse();
            }
            round();
            assertThat(here).as("seed %d", seed).isEqualTo(source);
        }
    }

    @Test
    void aGroupThatHasMovedKeepsItsOffsetAcrossARestart() {
        source.put(0, at(80));
        round();
        here.put(0, at(20));
        remembered = null;
        assertThat(round().keepsOwn()).isTrue();
        source.clear();
        round();
        assertThat(here).isEqualTo(Map.of(0, at(20)));
    }

    @Test
    void aGroupThatCommitsAtTheSourceAgainLosesItsOwnOffset() {
        source.put(0, at(10));
        round();
        here.put(0, at(90));
        source.put(0, at(11));
        round();
        assertThat(here).isEqualTo(source);
    }

    @Test
    void anOffsetWaitsAtTheEndOfTheCopyAndUnknownPartitionsStay() {
        source.putAll(Map.of(0, at(150), 1, at(7)));
        round();
        assertThat(here).isEqualTo(Map.of(0, at(100), 1, at(7)));
        ends = Map.of(0, 200L);
        source.remove(1);
        round();
        assertThat(here).isEqualTo(Map.of(0, at(150), 1, at(7)));
    }

    @Test
    void anActiveGroupDoesNotChangeItsMark() {
        source.put(0, at(1));
        round();
        for (int offset = 2; offset < 5; offset++) {
            source.put(0, at(offset));
            assertThat(round().mark()).isEqualTo(GroupPlan.CHANGING);
        }
        assertThat(round().mark()).isEqualTo(GroupPlan.fingerprint(Map.of(0, 4L)));
    }
}
