// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.NodeJvm;
import io.tailrace.cli.bench.CheckoutCommand;
import io.tailrace.cli.bench.checkout.FeatureBenchCommand;
import io.tailrace.support.Command;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code tailrace bench} as one types it. Its results are not judged here. */
@Tag("cluster")
class BenchIT {

    @TempDir
    private Path dir;

    private String bench(String... words) throws Exception {
        List<String> command = new ArrayList<>(NodeJvm.tailrace(NodeJvm.SMALL));
        URL drivers =
                FeatureBenchCommand.class.getProtectionDomain().getCodeSource().getLocation();
        command.add(1, "-D" + CheckoutCommand.CLASSES_PROPERTY + "=" + Path.of(drivers.toURI()));
        command.add("bench");
        command.addAll(List.of(words));
        Command.Result result = Command.of(command).run();
        return result.exitCode() + ": " + result.output();
    }

    @Test
    void comparesTwoBuildsAndLeavesNothingBehind() throws Exception {
        Path data = Files.createDirectory(dir.resolve("data"));
        Path page = dir.resolve("page.md");
        String jar = System.getProperty("tailrace.test.jar", System.getProperty("java.class.path"));

        String told = bench(
                "--peer",
                jar,
                "--dir",
                data.toString(),
                "--report",
                page.toString(),
                "--cores",
                "all",
                "--warm",
                "0",
                "--disturbed",
                "100",
                "--rounds",
                "1",
                "--scale",
                "0.001",
                "--only",
                "stock.1k,quiet,flood,memory");

        assertThat(told).startsWith("0: ").contains("Tailrace runs as process", "peer runs as process");
        assertThat(Files.readString(page))
                .contains("# Tailrace beside peer", "fdatasync of 4 KiB takes", "bin/tailrace bench --peer")
                .containsPattern(
                        "produce 1 KB, 12 partitions: records a second \\| [0-9,.]+ \\| [0-9,.]+ \\| [0-9.]+ \\|")
                .contains("## quiet\n\n    bin/tailrace bench --peer", "| fewest in-sync replicas | 1 | 1 | 1.00 |")
                .containsPattern("CPU for a record, without JIT, µs \\| [0-9,.]+ \\| [0-9,.]+ \\| [0-9.]+ \\|")
                .containsPattern("idle CPU, % \\| [0-9.]+ \\| [0-9.]+ \\|")
                .containsPattern("resident memory after all this, MiB \\| [0-9]+ \\| [0-9]+ \\|");
        try (Stream<Path> left = Files.list(data)) {
            assertThat(left).isEmpty();
        }
    }

    @Test
    void gatewayBenchRunsAllWorkloadsForBrowsersAndLeavesNothingBehind() throws Exception {
        String options = "gateway --peer none --cores all --clients 20 --warm 0 --rounds 1 --seconds 0.2 --dir";
        String[] words = Stream.concat(Stream.of(options.split(" ")), Stream.of(dir.toString()))
                .toArray(String[]::new);

        assertThat(bench(words))
                .startsWith("0: ")
                .containsPattern("`idle.memory`, MiB \\| [1-9]")
                .containsPattern("`broadcast.rate`, deliveries/s \\| [0-9]")
                .containsPattern("`keyed.p50`, ms \\| [0-9]")
                .contains("| | Tailrace | Tailrace with keyPartitions | ratio |")
                .containsPattern("`storm.first.all_live`, ms( \\| [0-9,.]+){3}")
                .containsPattern("`storm.later.memory`, MiB( \\| [0-9,.]+){3}");
        assertThat(dir).isEmptyDirectory();
    }

    /** The weekly benchmarks run all rows. */
    @Test
    void featuresChecksTheSelectedRowsAndLeavesNothingBehind() throws Exception {
        String rows = "consume.java,consume.http,streams,registry";
        String told = bench("features", "--only", rows, "--scale", "0", "--dir", dir.toString());

        assertThat(told)
                .startsWith("0: ")
                .contains("| `consume.java` | 2 | only checked |", "| `registry.http` | 2 | only checked |")
                .doesNotContain("`produce.");
        assertThat(dir).isEmptyDirectory();
    }

    @Test
    void explainsAnInvalidOption() throws Exception {
        assertThat(bench("--peer", "nowhere.jar")).startsWith("2: ").contains("there is no", "nowhere.jar");
        assertThat(bench("--only", "nothing")).startsWith("2: ").contains("no workload 'nothing'; there are start,");
        assertThat(bench("features", "--rounds", "0")).startsWith("2: ").contains("--rounds must be at least 1");
    }
}
