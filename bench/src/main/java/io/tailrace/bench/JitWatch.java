// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.stream.IntStream;

/** Tells from the JIT compilers' share of the CPU time whether the servers of a comparison have finished compiling. */
public final class JitWatch {

    /** Compilers work in bursts, so one quiet round proves little. */
    static final int WINDOW_ROUNDS = 5;

    private static final double MAX_PERCENT = 5;

    private final Deque<List<ProcessStats>> samples = new ArrayDeque<>();

    /** Adds the usage of each side. Call this before the first round, and after each. */
    public void add(List<ProcessStats> sides) {
        samples.addLast(sides);
        if (samples.size() > WINDOW_ROUNDS + 1) {
            samples.removeFirst();
        }
    }

    public boolean isSettled() {
        return samples.size() > WINDOW_ROUNDS
                && IntStream.range(0, samples.getLast().size()).allMatch(side -> percent(side) <= MAX_PERCENT);
    }

    /** Returns the compilers' share of a side's CPU time in the last rounds. */
    public double percent(int side) {
        ProcessStats first = samples.getFirst().get(side);
        ProcessStats previous = first;
        double jitS = 0;
        for (List<ProcessStats> sample : samples) {
            // The JVM ends idle compiler threads, whose time then leaves the sum.
            jitS += Math.max(0, sample.get(side).jitS() - previous.jitS());
            previous = sample.get(side);
        }
        return jitS == 0 ? 0 : 100 * jitS / Math.max(jitS, previous.cpuS() - first.cpuS());
    }
}
