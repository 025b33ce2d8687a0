// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs whole nodes on a simulated disk, network and clock. {@code -Dtailrace.seeds=N} runs more seeds, and
 * {@code -Dtailrace.seed=N} repeats one, or selects the first of many.
 */
class SimulationTest {

    /** Set by {@code -Pcluster} and {@code bin/test}. */
    private static final boolean ALL = Boolean.getBoolean("tailrace.test.all");

    private static final int QUICK_SEEDS = ALL ? 10 : 3;
    private static final int QUICK_TIERED_SEEDS = ALL ? 4 : 1;

    /** Each change of the broker changes all traces, so a mistake needs many chances. The search ends at the first hit. */
    private static final int MAX_SEEDS_FOR_A_MISTAKE = 300;

    private static final Simulator SIMULATOR = new Simulator();

    @TempDir
    Path directory;

    static LongStream seeds() {
        return seeds(QUICK_SEEDS);
    }

    static LongStream tieredSeeds() {
        return seeds(QUICK_TIERED_SEEDS);
    }

    static LongStream repeatedSeeds() {
        return ALL ? LongStream.of(2, 5, 9) : LongStream.of(2);
    }

    private static LongStream seeds(int quickCount) {
        Long first = Long.getLong("tailrace.seed");
        return LongStream.iterate(first == null ? 1 : first, seed -> seed + 1)
                .limit(Long.getLong("tailrace.seeds", first == null ? quickCount : 1));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void losesNothingAndRecovers(long seed) {
        Report report = SIMULATOR.run(Scenario.of(seed), directory);

        assertThat(report.violations()).as(() -> describe(report)).isEmpty();
        assertThat(report.counts()).containsKeys("commits", "offset commits", "transactions of protocol 2");
    }

    @ParameterizedTest
    @EnumSource(names = {"DAMAGED_TAIL", "LOST_LOGS", "SLOW_PEERS"})
    void aDamagedReplicaThatReturnsLastHandsOverToACompleteOne(Scenario.Kind kind) {
        Report report = SIMULATOR.run(new Scenario(kind, 1, 5_000, Mistake.NONE), directory);

        assertThat(report.violations()).as(() -> describe(report)).isEmpty();
        assertThat(report.log()).anyMatch(line -> line.contains("events-0") && line.contains("takes over"));
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2})
    void stepsOfTheWallClockDisturbNothing(long seed) {
        Report report = SIMULATOR.run(new Scenario(Scenario.Kind.CLOCK_STEPS, seed, 25_000, Mistake.NONE), directory);

        assertThat(report.violations()).as(() -> describe(report)).isEmpty();
        assertThat(report.counts()).containsKey(SimFault.CLOCK_STEP.name());
    }

    /** Each seed showed its fault when that was fixed. A change that reorders tasks gives it another trace. */
    @Tag("cluster")
    @ParameterizedTest(name = "{1}")
    @CsvSource({
        "41, a transaction of protocol 1 stays open after a new epoch on the same coordinator",
        "52, a transaction of protocol 2 stays open after a new epoch on the same coordinator",
        "46, a crash loses the index entry of an aborted transaction",
        "440, a new producer epoch does not count as progress under overload",
        "553, the controller stops deciding after it has won a second election in a row",
        "661, a damaged replica returns last, or replays a corrupt transaction marker",
        "707, a second crash loses a leader epoch that the first recovery has found in the batches",
        "768, a group member gets the error of a fenced transaction marker",
        "1881, an entry of a controller's earlier term is committed after its next election",
        "2820, a fetched offset does not count as progress under overload",
        "3800, a producer waits too long for a new epoch under overload",
        "4958, the replicas are compared while a flood is still being appended",
        "5480, offset commits time out under overload",
        "5886, a write to a full disk loses a leader epoch whose file is being written",
    })
    void passesASeedThatOnceFailed(long seed, String fault) {
        Report report = SIMULATOR.run(Scenario.of(seed), directory);

        assertThat(report.violations())
                .as(() -> fault + "? " + describe(report))
                .isEmpty();
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("tieredSeeds")
    void aFaultyStoreLosesNothingAndKeepsNoOrphan(long seed) {
        Report report = SIMULATOR.run(new Scenario(Scenario.Kind.TIERED, seed, 40_000, Mistake.NONE), directory);

        assertThat(report.violations()).as(() -> describe(report)).isEmpty();
    }

    /** Aiven's issue 820. */
    @Test
    @Tag("cluster")
    void producersContinueWhileTheStoreHangsForTenMinutes() {
        Report report = SIMULATOR.run(new Scenario(Scenario.Kind.HANGING_STORE, 1, 600_000, Mistake.NONE), directory);

        assertThat(report.violations()).as(() -> describe(report)).isEmpty();
    }

    /** A second class loader gives all objects other identity hashes, and starts with fresh static fields. */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("repeatedSeeds")
    void hasTheSameTraceTwice(long seed) {
        Report first = SIMULATOR.run(Scenario.of(seed), directory);
        Report second = SecondCopy.SIMULATOR.run(Scenario.of(seed), directory);

        assertThat(second.log()).isEqualTo(first.log());
        assertThat(second.counts()).isEqualTo(first.counts());
        assertThat(second.trace()).isEqualTo(first.trace());
    }

    private static final class SecondCopy {
        static final Simulator SIMULATOR = new Simulator();
    }

    @Tag("cluster")
    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "ACKNOWLEDGEMENT_BEFORE_SYNC, TOO_FEW_DISKS|INCOMPLETE_REPLICA",
        "LOST_TRANSACTION_MARKER, NO_PROGRESS: a transaction|TORN_TRANSACTION|PHANTOM_READ|LOST_WRITE|UNSEEN_WRITE",
        "NO_BACK_PRESSURE, COLLAPSE",
        "ACKNOWLEDGEMENT_BEFORE_REPLICATION, UNCOMMITTED_ACKNOWLEDGEMENT",
        "FETCH_BEFORE_SYNC, TOO_FEW_DISKS|INCOMPLETE_REPLICA",
        "IGNORED_MIN_IN_SYNC, TOO_FEW_DISKS|INCOMPLETE_REPLICA",
        "TRUNCATION_TO_HIGH_WATERMARK, INCOMPLETE_REPLICA",
        "NO_DIVERGENCE_CHECK, DIVERGENT_COMMIT|LOG_DIVERGENCE",
        "HIGH_WATERMARK_BEFORE_DIVERGENCE, DIVERGENT_COMMIT|LOST_COMMIT",
        "EXPANSION_BELOW_EPOCH_START, INCOMPLETE_REPLICA",
        "SHRINK_BEFORE_COMMIT, TOO_FEW_DISKS|INCOMPLETE_REPLICA",
        "CRASH_TAKEN_FOR_CLEAN_STOP, TWO_LEADERS|INCOMPLETE_REPLICA",
        "LEADERSHIP_BEFORE_REGISTRATION, TWO_LEADERS",
        "DELETION_BY_OLD_IMAGE, INCOMPLETE_REPLICA",
        "RECOPY_WHILE_ELIGIBLE, INCOMPLETE_REPLICA",
        "PIPELINED_FETCH_TAKEN_FOR_SYNC, TOO_FEW_DISKS|INCOMPLETE_REPLICA",
    })
    void findsAPlantedMistake(Mistake mistake, String rules) {
        List<String> violations = LongStream.rangeClosed(1, MAX_SEEDS_FOR_A_MISTAKE)
                .mapToObj(seed -> SIMULATOR.run(Scenario.of(seed, mistake), directory))
                .flatMap(report -> report.violations().stream())
                .filter(violation -> violation.matches("(?s)(" + rules + ").*"))
                .limit(1)
                .toList();

        assertThat(violations).as("violations of " + rules).isNotEmpty();
    }

    /** Saves the log of a failed run, and says how to repeat it. */
    private static String describe(Report report) {
        long seed = report.scenario().seed();
        Path log = Path.of("target", "simulation", seed + ".log").toAbsolutePath();
        try {
            Files.createDirectories(log.getParent());
            Files.write(log, report.log());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return "log in " + log + "; repeat with bin/test SimulationTest -Dtailrace.seed=" + seed;
    }
}
