// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Runs workloads on one or two targets, and keeps the undisturbed rounds.
 *
 * <p>Two targets run in the order A B B A A B, so that a slowing machine or a noisy neighbour affects both equally. A
 * round is repeated if other processes used too much CPU during it.
 */
final class BenchRounds {

    /** The broker counts as warm when a round's cost is within this fraction of the previous round's. */
    private static final double WARM_TOLERANCE = 0.1;

    /**
     * The settings for rounds.
     *
     * @param rounds the number of rounds of each workload on each target
     * @param warmUps the maximum number of warm-up rounds
     * @param othersShare the fraction of the machine's CPU that other processes may use during a round
     */
    record Rules(int rounds, int warmUps, double othersShare) {}

    private final Comparison comparison;
    private final Rules rules;
    private final Progress progress;
    private final Function<Target, Optional<OtherWork>> machine;
    private int warmUps;
    private boolean settled;
    private int disturbed;
    private final List<String> withoutResult = new ArrayList<>();

    /** @param machine reports the machine's work so far: {@link OtherWork#read} */
    BenchRounds(Comparison comparison, Rules rules, Progress progress, Function<Target, Optional<OtherWork>> machine) {
        this.comparison = comparison;
        this.rules = rules;
        this.progress = progress;
        this.machine = machine;
    }

    /** Runs warm-up rounds until the cost is stable on every target, or the maximum is reached. */
    void warmUp(List<Target> targets, Workload workload) throws Exception {
        double[] costs = new double[targets.size()];
        while (!settled && warmUps < rules.warmUps()) {
            settled = warmUps > 0;
            for (int turn : turn(targets.size(), warmUps)) {
                Target target = targets.get(turn);
                begin(warmUps == 0, "warming " + target.name());
                double cost = cost(target, workload);
                settled &= Math.abs(cost - costs[turn]) <= WARM_TOLERANCE * costs[turn];
                costs[turn] = cost;
            }
            warmUps++;
        }
    }

    /** Runs the workload and returns the target's CPU seconds, or the wall time if its process is unknown. */
    private double cost(Target target, Workload workload) throws Exception {
        Optional<ProcessStats> before = target.stats();
        long startNs = System.nanoTime();
        workload.run(target, progress);
        double tookS = (System.nanoTime() - startNs) / 1e9;
        return before.isEmpty()
                ? tookS
                : target.stats().orElseThrow().cpuS() - before.get().cpuS();
    }

    /**
     * Runs a workload until each target has enough undisturbed rounds, or twice the planned number in total.
     *
     * @throws Exception if the workload fails, because an incomplete comparison would mislead
     */
    void run(List<Target> targets, Workload workload) throws Exception {
        int[] counted = new int[targets.size()];
        int[] run = new int[targets.size()];
        for (int turn : turns(targets.size(), 2 * rules.rounds())) {
            if (counted[turn] == rules.rounds()) {
                continue;
            }
            Target target = targets.get(turn);
            begin(run[turn] < rules.rounds(), workload.name() + " on " + target.name());
            run[turn]++;
            Optional<OtherWork> before = machine.apply(target);
            List<Measure> found = workload.run(target, progress);
            double others =
                    before.isEmpty() ? 0 : machine.apply(target).orElseThrow().shareSince(before.get());
            if (others <= rules.othersShare()) {
                comparison.add(turn, found);
                counted[turn]++;
            } else {
                disturbed++;
            }
        }
        for (int i = 0; i < counted.length; i++) {
            if (counted[i] == 0) {
                withoutResult.add(workload.name() + " on " + targets.get(i).name());
            }
        }
    }

    private void begin(boolean planned, String title) {
        if (planned) {
            progress.next(title);
        } else {
            progress.again(title);
        }
    }

    /** Returns a short summary of the counted and discarded rounds. */
    String summary() {
        StringBuilder text = new StringBuilder()
                .append(rules.rounds())
                .append(" of each workload on each broker, in turn; ")
                .append(warmUps)
                .append(" to warm up")
                .append(warmUps > 1 && !settled ? ", after which the cost of a round still changed; " : "; ")
                .append(disturbed)
                .append(" left out, as others used more than ")
                .append(Report.number(100 * rules.othersShare()))
                .append(" % of the machine's CPU meanwhile");
        if (!withoutResult.isEmpty()) {
            text.append(". No undisturbed round of ").append(String.join(", ", withoutResult));
        }
        return text.toString();
    }

    /** Returns the order of the targets, for {@code rounds} runs of each of {@code targetCount} targets. */
    static int[] turns(int targetCount, int rounds) {
        int[] turns = new int[targetCount * rounds];
        for (int round = 0; round < rounds; round++) {
            System.arraycopy(turn(targetCount, round), 0, turns, round * targetCount, targetCount);
        }
        return turns;
    }

    private static int[] turn(int targetCount, int round) {
        int[] turn = new int[targetCount];
        for (int i = 0; i < targetCount; i++) {
            turn[i] = round % 2 == 0 ? i : targetCount - 1 - i;
        }
        return turn;
    }
}
