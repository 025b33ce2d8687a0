// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class BenchRoundsTest {

    private static final Target OURS = new Target("ours", "localhost:1", List.of(), Optional.empty());
    private static final Target THEIRS = new Target("theirs", "localhost:2", List.of(), Optional.empty());
    private static final long SECOND = 1_000_000_000L;

    private final Comparison comparison = new Comparison(List.of(OURS, THEIRS));
    private final List<String> ran = new ArrayList<>();
    /** CPU seconds that others use in each round to come, of the ten that it takes; none once this is empty. */
    private final Deque<Double> othersS = new ArrayDeque<>();

    private double machineS;
    private long nowNs;

    /** Takes ten seconds and finds how many rounds there have been. */
    private final Workload.OneShot workload = new Workload.OneShot() {
        @Override
        public String name() {
            return "work";
        }

        @Override
        public List<Measure> run(Target target, Progress progress) {
            ran.add(target.name());
            nowNs += 10 * SECOND;
            machineS += othersS.isEmpty() ? 0 : othersS.pop();
            return List.of(new Measure("work.round", ran.size(), ""));
        }
    };

    private final BenchRounds rounds = new BenchRounds(
            comparison, Progress.silent(), targets -> Optional.of(new OtherWork(1, machineS, 0, nowNs)));

    private void run(int measured, int warmUps) throws Exception {
        rounds.run(List.of(OURS, THEIRS), workload, new BenchRounds.Rules(measured, warmUps, 0, 0.05));
    }

    @Test
    void letsTheTargetsTakeTurnsBothWaysRound() throws Exception {
        run(3, 0);
        assertThat(ran).containsExactly("ours", "theirs", "theirs", "ours", "ours", "theirs");
        assertThat(BenchRounds.order(1, 1)).containsExactly(0);
    }

    @Test
    void runsThreeTargetsInEveryOrder() {
        assertThat(IntStream.range(-3, 3).mapToObj(round -> Arrays.toString(BenchRounds.order(3, round))))
                .containsExactlyInAnyOrder(
                        "[0, 1, 2]", "[0, 2, 1]", "[1, 0, 2]", "[1, 2, 0]", "[2, 0, 1]", "[2, 1, 0]");
    }

    @Test
    void repeatsADisturbedRoundOnAllTargetsSoThatSamplesStayPaired() throws Exception {
        othersS.addAll(List.of(0.4, 0.4, 0.0, 1.2));
        run(2, 0);
        assertThat(ran).containsExactly("ours", "theirs", "theirs", "ours", "ours", "theirs");
        assertThat(comparison.rows().get("work.round").samples()).containsExactly(List.of(1.0, 5.0), List.of(2.0, 6.0));
        assertThat(rounds.summary()).contains("1 left out").doesNotContain("No undisturbed round");
    }

    @Test
    void namesWorkloadsWithoutAnUndisturbedRound() throws Exception {
        othersS.addAll(List.of(9.0, 0.0, 9.0));
        run(1, 0);
        assertThat(ran).containsExactly("ours", "theirs", "theirs", "ours");
        assertThat(comparison.rows()).isEmpty();
        assertThat(rounds.summary()).contains("2 left out", "No undisturbed round of work");
    }

    @Test
    void discardsTheWorkloadsOwnWarmUpRounds() throws Exception {
        run(1, 2);
        assertThat(comparison.rows().get("work.round").samples()).containsExactly(List.of(5.0), List.of(6.0));
        assertThat(rounds.summary()).isEqualTo("1 of work after 2 to warm up");
        assertThat(comparison.rows().get("work.first.round").samples()).containsExactly(List.of(1.0), List.of(2.0));
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void reportsAWarmUpThatEndsBeforeTheCompilersHaveSettled() throws Exception {
        Target self = OURS.withPids(List.of(ProcessHandle.current().pid()));

        rounds.run(List.of(self), workload, new BenchRounds.Rules(1, 1, 2, 1));

        assertThat(rounds.summary()).isEqualTo("1 of work after 3 to warm up (the compilers had not settled)");
    }

    @Test
    void compilersHaveSettledWhenTheyWereQuietOnAllSidesForSeveralRounds() {
        JitWatch compilers = new JitWatch();
        for (int round = 0; round < 20; round++) {
            compilers.add(
                    List.of(new ProcessStats(round, 0, 0, 0), new ProcessStats(round, 0.5 * Math.min(round, 8), 0, 0)));

            assertThat(compilers.isSettled()).isEqualTo(round >= 8 + JitWatch.WINDOW_ROUNDS);
        }
    }

    @Test
    void warmsUpNoOftenerThanItMay() throws Exception {
        rounds.warmUp(List.of(OURS, THEIRS), workload, 1);
        assertThat(ran).containsExactly("ours", "theirs");
        assertThat(comparison.rows()).isEmpty();
    }

    @Test
    void readsTheMachinesOwnCount() {
        assertThat(OtherWork.busySeconds("cpu  100 200 300 4000 50 6 7 800 0 0"))
                .isEqualTo(14);
        assertThat(new OtherWork(2, 30, 12, 10 * SECOND).shareSince(new OtherWork(2, 10, 2, 0)))
                .isEqualTo(0.5);
    }
}
