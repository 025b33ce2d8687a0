// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Runs workloads on one or two targets, and keeps the rounds that count.
 *
 * <p>Two targets take turns as A B B A A B …, so that a machine that grows slower, or a neighbour that comes and goes, weighs on both alike.
 * A round beside which the machine did too much else is run again.
 */
final class BenchRounds {

    /** A round costs as much as the one before it, but for this share: the broker is warm. */
    private static final double SETTLED = 0.1;

    /**
     * How rounds are run.
     *
     * @param rounds of each workload on each target
     * @param warmUps rounds before them at most
     * @param othersShare of the machine's CPU that may go to others while a round runs, 0 to 1
     */
    record Rules(int rounds, int warmUps, double othersShare) {}

    private final Comparison comparison;
    private final Rules rules;
    private final Progress progress;
    private final Function<Target, Optional<OtherWork>> machine;
    private int warmUps;
    private boolean settled;
    private int disturbed;
    private final List<String> without = new ArrayList<>();

    /** @param machine reports the machine's work so far: {@link OtherWork#read} */
    BenchRounds(Comparison comparison, Rules rules, Progress progress, Function<Target, Optional<OtherWork>> machine) {
        this.comparison = comparison;
        this.rules = rules;
        this.progress = progress;
        this.machine = machine;
    }

    /** Until a round costs each target what the one before did, or as often as the rules say. */
    void warmUp(List<Target> targets, Workload workload) throws Exception {
        double[] costs = new double[targets.size()];
        while (!settled && warmUps < rules.warmUps()) {
            settled = warmUps > 0;
            for (int turn : turn(targets.size(), warmUps)) {
                Target target = targets.get(turn);
                begin(warmUps == 0, "warming " + target.name());
                double cost = cost(target, workload);
                settled &= Math.abs(cost - costs[turn]) <= SETTLED * costs[turn];
                costs[turn] = cost;
            }
            warmUps++;
        }
    }

    /** CPU seconds of the target, or seconds where its process is not known. */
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
     * Runs a workload until each target has its rounds. Of those that are disturbed each target may repeat as many as it has to run.
     *
     * @throws Exception if the workload fails; a comparison with holes would be read as if it had none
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
                without.add(workload.name() + " on " + targets.get(i).name());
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

    /** What became of the rounds, in a sentence or two. */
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
        if (!without.isEmpty()) {
            text.append(". No round counts of ").append(String.join(", ", without));
        }
        return text.toString();
    }

    /** The order of the targets, for {@code rounds} runs of each of {@code targetCount} targets. */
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
