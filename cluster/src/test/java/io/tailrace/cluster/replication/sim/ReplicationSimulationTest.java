// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Many clusters, each from one seed. {@code -Dtailrace.sim.seed=n} runs one, {@code -Dtailrace.sim.seeds=n} that many.
 */
@Execution(ExecutionMode.CONCURRENT)
class ReplicationSimulationTest {

    private static final int MANY = 10;
    private static final long FIRST_SEED = 1;
    private static final long SEEDS = Long.getLong("tailrace.sim.seeds", 2_000);

    /** A mistake has to show within so many clusters. */
    private static final long SEEDS_FOR_A_MUTANT = 1_500;

    /** Clusters that have shown a mistake that few show: they are tried first, as the others would take as long as all else here. */
    private static final Map<Mutant, Long> SHOWN =
            Map.of(Mutant.CRASH_TOLD_AS_CLEAN, 300L, Mutant.DELETE_BY_OLD_IMAGE, 513L);

    @Test
    void losesNothingAndConverges() {
        Optional<Long> one = Optional.ofNullable(Long.getLong("tailrace.sim.seed"));
        List<String> violations = new ArrayList<>();
        for (long seed = one.orElse(FIRST_SEED); seed < one.map(it -> it + 1).orElse(FIRST_SEED + SEEDS); seed++) {
            violation(seed, Mutant.NONE, (seed & 2) != 0).ifPresent(violations::add);
            if (violations.size() == MANY) {
                break;
            }
        }
        assertThat(violations).isEmpty();
    }

    /** Runs half as many seeds as the test above. */
    @Test
    void losesNothingWithLateSyncs() {
        Optional<Long> one = Optional.ofNullable(Long.getLong("tailrace.sim.seed"));
        long first = one.orElse(FIRST_SEED);
        long fromMemory = 0;
        for (long seed = first; seed < first + (one.isPresent() ? 1 : SEEDS / 2); seed++) {
            fromMemory += new SimCluster(seed, Mutant.NONE, (seed & 2) != 0, true)
                    .run()
                    .oracle()
                    .committedFromMemory();
        }
        assertThat(one.isPresent() || fromMemory > SEEDS)
                .as("late followers were counted before their syncs")
                .isTrue();
    }

    /** Of many more that were run once, those that showed something. */
    @ParameterizedTest
    @ValueSource(longs = {2186, 3252, 3870, 5814})
    void holdsWhereItDidNotOnce(long seed) {
        assertThat(violation(seed, Mutant.NONE, false)).isEmpty();
        assertThat(violation(seed, Mutant.NONE, true)).isEmpty();
    }

    @Test
    void runsTheSameWayTwice() {
        for (long seed = FIRST_SEED; seed < FIRST_SEED + 20; seed++) {
            SimCluster first = new SimCluster(seed, Mutant.NONE).run();
            SimCluster second = new SimCluster(seed, Mutant.NONE).run();

            assertThat(second.clock().trace()).isEqualTo(first.clock().trace());
            assertThat(second.clock().events()).isEqualTo(first.clock().events());
        }
    }

    @ParameterizedTest
    @EnumSource(value = Mutant.class, mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void noticesEachMistake(Mutant mutant) {
        if (violation(SHOWN.getOrDefault(mutant, FIRST_SEED), mutant, false).isPresent()) {
            return;
        }
        for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS_FOR_A_MUTANT; seed++) {
            if (violation(seed, mutant, false).isPresent()) {
                return;
            }
        }
        throw new AssertionError(mutant + " went unnoticed in " + SEEDS_FOR_A_MUTANT + " clusters");
    }

    private static Optional<String> violation(long seed, Mutant mutant, boolean inSessions) {
        try {
            new SimCluster(seed, mutant, inSessions).run();
            return Optional.empty();
        } catch (Oracle.Violation found) {
            return Optional.of(found.getMessage());
        } catch (RuntimeException broken) {
            if (mutant == Mutant.NONE) {
                throw new AssertionError("seed " + seed, broken);
            }
            return Optional.of(broken.toString()); // a log that is cut in the wrong place breaks in many ways
        }
    }
}
