// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.bench;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;
import java.util.OptionalInt;

/** Runs a chosen part of the {@link Suite} on one or more brokers. Blocks until done. */
public final class Bench {

    private Bench() {}

    /**
     * The parameters of a run. An empty value means the default of each workload.
     *
     * @param workloads names from {@link Suite#names}
     * @param rounds the number of measured rounds of each workload
     * @param warmUps the number of warm-up rounds of each {@linkplain Workload#isPaired paired} workload, and the
     *     maximum number before the other workloads
     * @param othersShare a round is discarded if other processes use more than this fraction of the machine's CPU
     * @param scale multiplies record counts and durations
     * @param ownBrokers true if the bench starts the brokers, so they are cold and nothing else should run
     */
    public record Plan(
            List<String> workloads,
            OptionalInt rounds,
            OptionalInt warmUps,
            OptionalDouble othersShare,
            double scale,
            boolean ownBrokers) {

        /** @throws IllegalArgumentException if there is no such workload, or nothing to run */
        public Plan {
            workloads = List.copyOf(workloads);
            if (rounds.orElse(1) < 1 || !(scale > 0)) {
                throw new IllegalArgumentException("rounds and scale must be above 0");
            }
            Suite.of(workloads, scale);
        }

        /** Returns true if the clients of all workloads can use TLS. */
        public boolean supportsTls() {
            return Suite.of(workloads, scale).stream().allMatch(it -> it.isPaired() || it instanceof MemoryWorkload);
        }

        /** Returns true if a workload depends on retention, which brokers apply only every few minutes by default. */
        public boolean needsRetention() {
            return workloads.contains(Suite.FLOOD) || workloads.contains(Suite.RETENTION);
        }

        private int maxWarmUps() {
            return warmUps.orElse(ownBrokers ? 5 : 1);
        }

        private BenchRounds.Rules rules(Workload workload) {
            return new BenchRounds.Rules(
                    rounds.orElse(workload.rounds()),
                    workload.isPaired() ? Math.max(0, warmUps.orElse(workload.warmUpRounds())) : 0,
                    othersShare.orElse(ownBrokers && !workload.isPaired() ? 0.05 : 1));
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
                follower.found(new Result(comparison, rounds.summary()));
            }
            if (!serving.isEmpty()) {
                List<Target> served = running.targets();
                List<Workload> possible = possible(served, serving, err);
                if (warm && !possible.isEmpty()) {
                    rounds.warmUp(served, Suite.warmUp(possible), plan.maxWarmUps());
                }
                for (Workload workload : possible) {
                    rounds.run(served, workload, plan.rules(workload));
                    follower.found(new Result(comparison, rounds.summary()));
                }
            }
        } finally {
            progress.close();
        }
        return new Result(comparison, rounds.summary());
    }

    /**
     * Returns true if a separate warm-up is needed: a workload wants a warm broker, and no earlier workload has warm-up
     * rounds of its own.
     */
    private static boolean needsWarmUp(List<Workload> workloads) {
        return workloads.stream().takeWhile(it -> !it.isPaired()).anyMatch(Workload::wantsWarmBroker);
    }

    /**
     * Returns the workloads that can run. Replication needs several nodes, and start-up needs targets that the bench
     * can start itself.
     */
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
