// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;
import java.util.OptionalInt;

/** Runs selected workloads of the {@link Suite} on one or more brokers, and blocks until they have finished. */
public final class Bench {

    private Bench() {}

    /**
     * The parameters of a benchmark run. Where an optional value is empty, each workload uses its default.
     *
     * @param workloads names from {@link Suite#names}
     * @param rounds the number of measured rounds of each workload
     * @param warmUps the number of warm-up rounds of each {@linkplain Workload#isPaired paired} workload. For the other
     *     workloads, which share one warm-up, it is the maximum
     * @param maxSettling the most further warm-up rounds of a paired workload, which run while a broker compiles
     * @param othersShare a round is discarded if other processes use more than this fraction of the machine's CPU
     * @param scale a factor for record counts and durations
     * @param ownBrokers true if the benchmark starts the brokers itself. They then need a longer warm-up, and the
     *     machine is expected to be otherwise idle
     */
    public record Plan(
            List<String> workloads,
            OptionalInt rounds,
            OptionalInt warmUps,
            int maxSettling,
            OptionalDouble othersShare,
            double scale,
            boolean ownBrokers) {

        /**
         * @throws IllegalArgumentException if a workload's name is unknown, or if the rounds or the scale are not
         *     positive
         */
        public Plan {
            workloads = List.copyOf(workloads);
            if (rounds.orElse(1) < 1 || !(scale > 0)) {
                throw new IllegalArgumentException("rounds and scale must be above 0");
            }
            if (maxSettling < 0) {
                throw new IllegalArgumentException("--settle must be at least 0");
            }
            Suite.of(workloads, scale);
        }

        /** Returns true if the clients of all workloads can use TLS. */
        public boolean supportsTls() {
            return Suite.of(workloads, scale).stream()
                    .allMatch(it -> it.isPaired() || it instanceof MemoryWorkload || it instanceof ColdWorkload);
        }

        /**
         * Returns true if a selected workload needs old segments to be deleted promptly. By default, brokers check
         * retention only every few minutes.
         */
        public boolean needsRetention() {
            return workloads.contains(Suite.FLOOD)
                    || workloads.contains(Suite.COLD)
                    || workloads.contains(Suite.RETENTION);
        }

        private int maxWarmUps() {
            return warmUps.orElse(ownBrokers ? 5 : 1);
        }

        private BenchRounds.Rules rules(Workload workload) {
            return new BenchRounds.Rules(
                    rounds.orElse(workload.rounds()),
                    workload.isPaired() ? Math.max(0, warmUps.orElse(workload.warmUpRounds())) : 0,
                    workload.isPaired() ? maxSettling : 0,
                    othersShare.orElse(ownBrokers && workload.needsIdleMachine() ? 0.05 : 1));
        }
    }

    /** Provides running brokers. It is called only when the first workload needs them, so it can start them lazily. */
    public interface Running {

        /**
         * Returns the targets that were passed to {@link Bench#run}, in the same order, now with their process ids.
         * Blocks until all of them respond.
         */
        List<Target> targets() throws Exception;
    }

    /**
     * The results of a run.
     *
     * @param rounds a sentence for the report that says how many rounds were measured and discarded
     */
    public record Result(Comparison comparison, String rounds) {}

    /** Receives the results so far after each workload, so that they are not lost if a long run is interrupted. */
    public interface ResultListener {

        void onResult(Result soFar) throws Exception;
    }

    /**
     * Runs the plan.
     *
     * @param targets the brokers to compare. Workloads that start a broker are skipped unless all targets have a start
     *     command
     */
    public static Result run(
            List<Target> targets,
            Running running,
            Plan plan,
            ResultListener listener,
            PrintStream err,
            boolean terminal)
            throws Exception {
        List<Workload> workloads = Suite.of(runnable(targets, plan.workloads(), err), plan.scale());
        List<Workload> starting =
                workloads.stream().filter(Workload::startsBroker).toList();
        List<Workload> serving =
                workloads.stream().filter(it -> !it.startsBroker()).toList();
        boolean warm = plan.maxWarmUps() > 0 && needsWarmUp(serving);
        int allRounds = workloads.stream()
                .map(plan::rules)
                .mapToInt(rules -> rules.warmUps() + rules.rounds())
                .sum();
        Progress progress = new Progress(err, terminal, targets.size() * (allRounds + (warm ? 1 : 0)));
        Comparison comparison = new Comparison(targets);
        BenchRounds rounds = new BenchRounds(comparison, progress, OtherWork::read);
        try {
            for (Workload workload : starting) {
                rounds.run(targets, workload, plan.rules(workload));
                listener.onResult(new Result(comparison, rounds.summary()));
            }
            if (!serving.isEmpty()) {
                List<Target> served = running.targets();
                List<Workload> possible = possible(served, serving, err);
                if (warm && !possible.isEmpty()) {
                    rounds.warmUp(served, Suite.warmUp(possible), plan.maxWarmUps());
                }
                for (Workload workload : possible) {
                    rounds.run(served, workload, plan.rules(workload));
                    listener.onResult(new Result(comparison, rounds.summary()));
                }
            }
        } finally {
            progress.close();
        }
        return new Result(comparison, rounds.summary());
    }

    /**
     * Returns true if a separate warm-up must run first. That is the case if a workload needs a warm broker, and is not
     * preceded by a workload with its own warm-up rounds.
     */
    private static boolean needsWarmUp(List<Workload> workloads) {
        return workloads.stream().takeWhile(it -> !it.isPaired()).anyMatch(Workload::wantsWarmBroker);
    }

    /**
     * Returns the names of the workloads that the targets can run, and reports the others as skipped. Replication
     * workloads need several nodes; start-up workloads need a start command.
     */
    private static List<String> runnable(List<Target> targets, List<String> names, PrintStream err) {
        List<String> runnable = new ArrayList<>(names);
        int nodes = targets.stream().mapToInt(Target::nodes).min().orElse(0);

        for (String name : names) {
            Workload workload = Suite.of(List.of(name), 1).getFirst();
            if (workload.nodes() > nodes) {
                runnable.remove(name);
                err.println(name + ": left out, as not every target is a cluster");
            } else if (!targets.stream().allMatch(workload::canStart)) {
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
