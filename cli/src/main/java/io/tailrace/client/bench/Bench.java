// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.bench;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;

/** Runs a chosen part of the {@link Suite} on one or two brokers. Blocks until done. */
public final class Bench {

    private Bench() {}

    /**
     * The parameters of a run.
     *
     * @param workloads names from {@link Suite#names}
     * @param rounds the number of runs of each workload on each target
     * @param warmUps the maximum number of warm-up rounds
     * @param othersShare a round is discarded if other processes use more than this fraction of the machine's CPU
     * @param scale multiplies record counts and durations
     */
    public record Plan(List<String> workloads, int rounds, int warmUps, double othersShare, double scale) {

        /** @throws IllegalArgumentException if there is no such workload, or nothing to run */
        public Plan {
            workloads = List.copyOf(workloads);
            if (rounds < 1 || !(scale > 0)) {
                throw new IllegalArgumentException("rounds and scale must be above 0");
            }
            Suite.of(workloads, scale);
        }
    }

    /** Starts the brokers when the first workload needs them. */
    public interface Running {

        /** Returns the same targets in the same order, with their process ids. Blocks until all respond. */
        List<Target> targets() throws Exception;
    }

    /**
     * The results of a run.
     *
     * @param rounds a summary of the rounds, for the report
     */
    public record Result(Comparison comparison, String rounds) {}

    /** Receives the results after each workload, because a long run may be interrupted. */
    public interface Follower {

        void found(Result soFar) throws Exception;
    }

    /**
     * Runs the plan.
     *
     * @param targets the brokers to compare. Workloads that start a broker are skipped unless all targets have a start
     *     command
     */
    public static Result run(
            List<Target> targets, Running running, Plan plan, Follower follower, PrintStream err, boolean terminal)
            throws Exception {
        List<Workload> workloads = Suite.of(runnable(targets, plan.workloads(), err), plan.scale());
        List<Workload> starting =
                workloads.stream().filter(Workload::startsBroker).toList();
        List<Workload> serving =
                workloads.stream().filter(it -> !it.startsBroker()).toList();
        boolean warm = plan.warmUps() > 0 && serving.stream().anyMatch(Workload::wantsWarmBroker);
        int steps = targets.size() * (plan.rounds() * workloads.size() + (warm ? 1 : 0));
        Progress progress = new Progress(err, terminal, steps);
        Comparison comparison = new Comparison(targets);
        BenchRounds rounds = new BenchRounds(
                comparison,
                new BenchRounds.Rules(plan.rounds(), plan.warmUps(), plan.othersShare()),
                progress,
                OtherWork::read);
        try {
            for (Workload workload : starting) {
                rounds.run(targets, workload);
                follower.found(new Result(comparison, rounds.summary()));
            }
            if (!serving.isEmpty()) {
                List<Target> served = running.targets();
                List<Workload> possible = possible(served, serving, err);
                if (warm && !possible.isEmpty()) {
                    rounds.warmUp(served, Suite.warmUp(possible));
                }
                for (Workload workload : possible) {
                    rounds.run(served, workload);
                    follower.found(new Result(comparison, rounds.summary()));
                }
            }
        } finally {
            progress.close();
        }
        return new Result(comparison, rounds.summary());
    }

    /** Replication is measured only with several nodes, start-up only if the bench can start every target. */
    private static List<String> runnable(List<Target> targets, List<String> names, PrintStream err) {
        List<String> runnable = new ArrayList<>(names);
        int nodes = targets.stream().mapToInt(Target::nodes).min().orElse(0);
        boolean startable =
                targets.stream().allMatch(target -> target.startCommand().isPresent());
        for (String name : names) {
            Workload workload = Suite.of(List.of(name), 1).getFirst();
            if (workload.nodes() > nodes) {
                runnable.remove(name);
                err.println(name + ": left out, as not every target is a cluster");
            } else if (workload.startsBroker() && !startable) {
                runnable.remove(name);
                err.println(name + ": left out, as not every broker has a start command");
            }
        }
        return runnable;
    }

    private static List<Workload> possible(List<Target> served, List<Workload> workloads, PrintStream err)
            throws Exception {
        List<Workload> possible = new ArrayList<>(workloads);
        for (Workload workload : workloads) {
            for (Target target : served) {
                if (possible.contains(workload) && !workload.canRunOn(target)) {
                    possible.remove(workload);
                    err.println(workload.name() + ": left out, as " + target.name() + " does not support it");
                }
            }
        }
        return possible;
    }
}
