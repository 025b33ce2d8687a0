// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.local;

import io.tailrace.bench.Cores;
import io.tailrace.bench.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Pins the brokers and the load generator to separate cores with {@code taskset} (Linux), so that they do not compete.
 *
 * @param brokers the brokers' cores as a {@code taskset} list; empty if nothing is pinned
 * @param load the load generator's cores, in the same form
 * @param description a description of the split, or the reason why there is none
 */
public record CoreSplit(String brokers, String load, String description) {

    private static final Path STATUS = Path.of("/proc/self/status");

    /**
     * Divides the cores that this process may use between the brokers and the load generator.
     *
     * @param wanted cores for the brokers, such as {@code 0,2-3}; {@code all} to pin nothing; empty for the first half
     */
    public static CoreSplit of(String wanted) throws IOException {
        if (wanted.equals("all")) {
            return none("brokers and load share all cores");
        }
        if (!Files.isReadable(STATUS) || !Programs.exists("taskset")) {
            return none("no CPU pinning, as taskset is not available");
        }
        return of(wanted, Cores.allowed(ProcessHandle.current().pid()));
    }

    static CoreSplit of(String wanted, Set<Integer> allowed) {
        if (allowed.size() < 2) {
            return none("no CPU pinning, as there is only one core");
        }
        Set<Integer> brokers = wanted.isEmpty()
                ? allowed.stream().limit(allowed.size() / 2).collect(Collectors.toCollection(TreeSet::new))
                : Cores.parse(wanted);
        Set<Integer> load = new TreeSet<>(allowed);
        load.removeAll(brokers);
        if (!allowed.containsAll(brokers) || load.isEmpty()) {
            throw new IllegalArgumentException("the brokers cannot have the cores " + wanted + ": there are "
                    + list(allowed) + ", and the load needs one too");
        }
        return new CoreSplit(
                list(brokers),
                list(load),
                "brokers on " + list(brokers) + ", load on " + list(load) + ", with taskset");
    }

    private static CoreSplit none(String reason) {
        return new CoreSplit("", "", reason);
    }

    private static String list(Set<Integer> cores) {
        return cores.stream().map(String::valueOf).collect(Collectors.joining(","));
    }

    /** Returns the {@code taskset} arguments to put before a broker's command, or none if the broker is not pinned. */
    public List<String> prefix() {
        return brokers.isEmpty() ? List.of() : List.of("taskset", "-c", brokers);
    }

    /**
     * Pins all current and future threads of this process, the load generator, to the cores that the brokers do not
     * use.
     */
    public void pinLoad() throws IOException, InterruptedException {
        if (load.isEmpty()) {
            return;
        }
        Programs.run(
                "taskset",
                "-a",
                "-c",
                "-p",
                load,
                Long.toString(ProcessHandle.current().pid()));
    }
}
