// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.TestOptions;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A shard against a plain model on a disk that crashes, tears, fails and fills up. Each seed is a run of some hundred steps;
 * a failure names its seed, and {@code -Dtailrace.seed=N} runs that one alone.
 */
@Tag("slow")
class ShardLogPropertyTest {

    private static final int STEPS = 250;
    private static final int SEEDS = Boolean.getBoolean("tailrace.test.all") ? 120 : 30;

    static LongStream seeds() {
        return TestOptions.seeds(0, SEEDS);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void keepsAllDurableRecordsAndInventsNone(long seed) {
        ShardSimulation simulation = new ShardSimulation(seed);
        for (int step = 0; step < STEPS; step++) {
            simulation.step();
        }
        simulation.finish();
    }

    @Test
    void logsMoveBetweenDirectoriesAndLeaveTheMemoryInTheseRuns() {
        int moved = 0;
        int rested = 0;
        for (long seed = 0; seed < 8; seed++) {
            ShardSimulation simulation = new ShardSimulation(seed);
            for (int step = 0; step < STEPS; step++) {
                simulation.step();
            }
            moved += simulation.moved();
            rested += simulation.rested();
        }
        assertThat(moved).isGreaterThan(4);
        assertThat(rested).isGreaterThan(40);
    }

    @Test
    void sameSeedGivesTheSameRun() {
        assertThat(trace(42)).isEqualTo(trace(42));
    }

    private static String trace(long seed) {
        ShardSimulation simulation = new ShardSimulation(seed);
        for (int step = 0; step < 100; step++) {
            simulation.step();
        }
        return simulation.trace();
    }
}
