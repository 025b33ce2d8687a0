// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tailrace.bench.ThreadCounters.Counts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UsageMeterTest {

    private static final String IO = "rchar: 1\nwchar: 2\nsyscr: 30\nsyscw: 40\n";

    private static String status(String name) {
        return "Name:\t" + name + "\nvoluntary_ctxt_switches:\t5\nnonvoluntary_ctxt_switches:\t2\n";
    }

    @Test
    void countsOnlyTheTimeOfCompilerThreads() {
        assertThat(ThreadCounters.counts(9, status("main"), IO)).isEqualTo(new Counts(9, 0, 7, 30, 40));
        assertThat(ThreadCounters.counts(9, status("C2 CompilerThre"), IO)).isEqualTo(new Counts(0, 9, 0, 0, 0));
    }

    @Test
    void countsNewThreadsFromZeroAndIgnoresEndedOnes() {
        Counts one = new Counts(1, 1, 1, 1, 1);
        Counts five = new Counts(5, 5, 5, 5, 5);
        ThreadCounters before = new ThreadCounters(Map.of(Path.of("stays"), one, Path.of("ends"), five));
        ThreadCounters after = new ThreadCounters(Map.of(Path.of("stays"), five, Path.of("new"), one));
        assertThat(after.since(before)).isEqualTo(five);
    }

    @Test
    void countsTheWriteCallsOfThisProcess(@TempDir Path dir) throws IOException {
        List<Long> self = List.of(ProcessHandle.current().pid());
        ThreadCounters before = ThreadCounters.of(self);
        for (int i = 0; i < 100; i++) {
            Files.writeString(dir.resolve("file"), "x");
        }
        Counts used = ThreadCounters.of(self).since(before);
        assertThat(used.writes()).isGreaterThanOrEqualTo(100);
    }

    @Test
    void sumsTheOperationsAndWrittenBytesOfTheGivenDevices() {
        List<String> stats = List.of(
                "   7       0 loop0 10 1 80 1 200 1 1600 1 0 1 1",
                " 259     300 nvme0n1p3 3 1 24 1 4000 1 9 1 0 1 1",
                " 254       0 vda 50000 1 1 1 50000 1 1 1 0 1 1");
        assertThat(UsageMeter.majorAndMinor(0x11032c)).isEqualTo("259:300");
        assertThat(UsageMeter.diskCounts(stats, Set.of("7:0", "259:300")))
                .hasValue(new UsageMeter.DiskCounts(4213, 1609 * 512));
        assertThat(UsageMeter.diskCounts(stats, Set.of("0:25"))).isEmpty();
    }

    @Test
    void countsIdleTimeAndIoWaitOfTheGivenCores() {
        List<String> before =
                List.of("cpu  9 9 9 9 9 9 9 9 9 9", "cpu1 1 1 1 1 1 1 1 1 1 1", "cpu10 0 0 0 0 0 0 0 0 0 0");
        List<String> after = List.of(
                "cpu  900 9 9 9 9 9 9 9 9 9", "cpu1 41 1 21 21 11 1 6 6 31 1", "cpu10 0 0 0 100 0 0 0 0 0 0", "intr 1");
        assertThat(Cores.idlePercent(before, after, Set.of(1))).isEqualTo(30);
        assertThat(Cores.idlePercent(before, after, Set.of(1, 10))).isEqualTo(65);
        assertThat(Cores.idlePercent(before, before, Set.of(1))).isZero();
    }

    @Test
    void keepsDiscardedRoundsOutOfTheTotals() {
        Latencies latencies = new Latencies();
        latencies.record(900_000_000);
        latencies.endRound("ack", false);
        latencies.record(50_000_000);
        latencies.endRound("ack", true);
        latencies.record(1_000_000);
        assertThat(latencies.endRound("ack", true).getLast().value()).isCloseTo(1, within(0.01));
        assertThat(latencies.totals("ack").getLast().value()).isCloseTo(50, within(0.1));
    }
}
