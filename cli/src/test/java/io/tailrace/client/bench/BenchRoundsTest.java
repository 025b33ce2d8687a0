// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.OutputStream;
import java.io.PrintStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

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
    private final Workload workload = new Workload() {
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

    private BenchRounds rounds(int rounds, int warmUps) {
        Progress progress = new Progress(new PrintStream(OutputStream.nullOutputStream()), false, 1);
        return new BenchRounds(
                comparison,
                new BenchRounds.Rules(rounds, warmUps, 0.05),
                progress,
                target -> Optional.of(new OtherWork(1, machineS, 0, nowNs)));
    }

    @Test
    void letsTheTargetsTakeTurnsBothWaysRound() throws Exception {
        rounds(3, 0).run(List.of(OURS, THEIRS), workload);
        assertThat(ran).containsExactly("ours", "theirs", "theirs", "ours", "ours", "theirs");
        assertThat(BenchRounds.turns(1, 2)).containsExactly(0, 0);
    }

    @Test
    void repeatsRoundsBesideWhichTheMachineDidTooMuchElse() throws Exception {
        othersS.addAll(List.of(0.4, 0.6));
        BenchRounds rounds = rounds(2, 0);
        rounds.run(List.of(OURS, THEIRS), workload);
        assertThat(ran).containsExactly("ours", "theirs", "theirs", "ours", "theirs");
        assertThat(comparison.rows().get("work.round").samples()).containsExactly(List.of(1.0, 4.0), List.of(3.0, 5.0));
        assertThat(rounds.summary()).contains("1 left out").doesNotContain("No undisturbed round");
    }

    @Test
    void saysWhatHasNoFigureBecauseTheMachineWasNeverQuiet() throws Exception {
        othersS.addAll(List.of(9.0, 0.0, 9.0));
        BenchRounds rounds = rounds(1, 0);
        rounds.run(List.of(OURS, THEIRS), workload);
        assertThat(ran).containsExactly("ours", "theirs", "ours");
        assertThat(comparison.rows().get("work.round").median(0)).isNaN();
        assertThat(rounds.summary()).contains("2 left out", "No undisturbed round of work on ours");
    }

    @Test
    void warmsUpNoOftenerThanItMay() throws Exception {
        BenchRounds rounds = rounds(1, 1);
        rounds.warmUp(List.of(OURS, THEIRS), workload);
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
