// SPDX-License-Identifier: Apache-2.0
package io.tailrace.support.gate;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The cost of each test class, and when it runs. */
public final class ClassTable {

    public static final String FILE = ".ci/classes.txt";
    static final String ALWAYS = "always";

    private static final Pattern ROW = Pattern.compile("(\\S+) +(\\d+) +([1-9]\\d?|[a-z-]+) *");

    /** @param place {@link #ALWAYS}, the number of a slice, or the check of {@code .ci/weekly} that runs the class */
    record Row(String name, int cpuSeconds, String place) {

        /** The other rows are work that is no test class, such as the build. */
        boolean isClass() {
            return Character.isUpperCase(name.charAt(0));
        }

        boolean isInSlice() {
            return Character.isDigit(place.charAt(0));
        }

        boolean isWeekly() {
            return !isInSlice() && !place.equals(ALWAYS);
        }
    }

    private final List<String> lines;
    private final Map<String, Row> rows = new LinkedHashMap<>();

    public ClassTable(List<String> lines) {
        this.lines = List.copyOf(lines);
        for (String line : lines) {
            if (!isComment(line)) {
                Row row = parse(line);
                if (rows.put(row.name(), row) != null) {
                    throw new IllegalArgumentException(FILE + " has two rows for " + row.name());
                }
            }
        }
    }

    private static boolean isComment(String line) {
        return line.isBlank() || line.startsWith("#");
    }

    private static Row parse(String line) {
        Matcher row = ROW.matcher(line);
        if (!row.matches()) {
            throw new IllegalArgumentException(FILE + " needs a name, whole seconds and a place, but has: " + line);
        }
        return new Row(row.group(1), Integer.parseInt(row.group(2)), row.group(3));
    }

    Collection<Row> rows() {
        return rows.values();
    }

    Optional<Row> row(String name) {
        return Optional.ofNullable(rows.get(name));
    }

    /** Returns 0 for a class without a row. */
    public int cpuSeconds(String name) {
        return row(name).map(Row::cpuSeconds).orElse(0);
    }

    int cpuSecondsIn(String place) {
        return rows().stream()
                .filter(row -> row.place().equals(place))
                .mapToInt(Row::cpuSeconds)
                .sum();
    }

    int slices() {
        return rows().stream()
                .filter(Row::isInSlice)
                .mapToInt(row -> Integer.parseInt(row.place()))
                .max()
                .orElse(1);
    }

    /** Returns the lines of the file, with these costs in the rows that it has. */
    List<String> linesWith(Map<String, Integer> cpuSeconds) {
        return lines.stream()
                .map(line -> {
                    if (isComment(line)) {
                        return line;
                    }
                    Row row = parse(line);
                    int cost = cpuSeconds.getOrDefault(row.name(), row.cpuSeconds());
                    return "%-28s %5s  %s".formatted(row.name(), cost, row.place());
                })
                .toList();
    }
}
