// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

/**
 * Selects one simulation. On one build, the same scenario always has the same trace.
 *
 * @param durationMs how long the load and the faults last, in simulated time
 */
public record Scenario(Kind kind, long seed, long durationMs, Mistake mistake) {

    /** What happens to the cluster. */
    public enum Kind {
        /** The seed selects some of the faults. */
        FAULTS,
        /** Producers send far more than the slowest node can store. There is no other fault. */
        OVERLOAD,
        /** All nodes lose power, and the one that returns last has a damaged batch above its recovery point. */
        DAMAGED_TAIL,
        /** All nodes lose power, and the one that returns last has lost its logs. */
        LOST_LOGS,
        /** As {@link #LOST_LOGS}, and the other nodes have registered but are still fenced when that one is elected. */
        SLOW_PEERS,
        /** As {@link #FAULTS}, with tiered topics and a faulty remote store. */
        TIERED,
        /** The remote store of tiered topics hangs. There is no other fault. */
        HANGING_STORE,
        /** Wall clocks step. There is no other fault. */
        CLOCK_STEPS
    }

    /** Returns the scenario of a seed. Each tenth seed is an overload. */
    public static Scenario of(long seed) {
        return seed % 10 == 0
                ? new Scenario(Kind.OVERLOAD, seed, 20_000, Mistake.NONE)
                : new Scenario(Kind.FAULTS, seed, 40_000, Mistake.NONE);
    }

    /** Returns a scenario with a planted mistake, and with the faults that expose it. */
    public static Scenario of(long seed, Mistake mistake) {
        long durationMs = mistake == Mistake.RECOPY_WHILE_ELIGIBLE ? 80_000 : 40_000; // segments must close first
        return new Scenario(
                mistake == Mistake.NO_BACK_PRESSURE ? Kind.OVERLOAD : Kind.FAULTS, seed, durationMs, mistake);
    }

    public boolean isTiered() {
        return kind == Kind.TIERED || kind == Kind.HANGING_STORE;
    }
}
