// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** Reads sets of CPU cores as Linux lists them, and their idle time. */
public final class Cores {

    private static final String ALLOWED = "Cpus_allowed_list:";

    private Cores() {}

    /** Returns the cores on which the process may run. */
    public static Set<Integer> allowed(long pid) throws IOException {
        return parse(Files.readAllLines(Path.of("/proc/" + pid, "status")).stream()
                .filter(line -> line.startsWith(ALLOWED))
                .findFirst()
                .orElse(ALLOWED + "0")
                .substring(ALLOWED.length()));
    }

    /** Parses a list of CPU cores such as {@code 0,2-3}. */
    public static Set<Integer> parse(String list) {
        Set<Integer> cores = new TreeSet<>();
        try {
            for (String part : list.strip().split(",", -1)) {
                int dash = part.indexOf('-');
                int first = Integer.parseInt(dash < 0 ? part : part.substring(0, dash));
                int last = dash < 0 ? first : Integer.parseInt(part.substring(dash + 1));
                IntStream.rangeClosed(first, last).forEach(cores::add);
            }
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("not a list of cores such as 0,2-3: " + list, e);
        }
        return cores;
    }

    /** Returns the idle share of the cores between two readings of {@code /proc/stat}. I/O wait counts as idle. */
    public static double idlePercent(List<String> before, List<String> after, Set<Integer> cores) {
        long idle = ticks(after, cores, 4, 5) - ticks(before, cores, 4, 5);
        // The columns after the eighth are guest time, which the user time already includes.
        long all = ticks(after, cores, 1, 8) - ticks(before, cores, 1, 8);
        return 100.0 * idle / Math.max(1, all);
    }

    private static long ticks(List<String> stat, Set<Integer> cores, int firstColumn, int lastColumn) {
        return stat.stream()
                .filter(line -> line.matches("cpu[0-9].*"))
                .map(line -> line.substring("cpu".length()).split(" +"))
                .filter(fields -> cores.contains(Integer.valueOf(fields[0])))
                .flatMap(fields -> List.of(fields).subList(firstColumn, lastColumn + 1).stream())
                .mapToLong(Long::parseLong)
                .sum();
    }
}
