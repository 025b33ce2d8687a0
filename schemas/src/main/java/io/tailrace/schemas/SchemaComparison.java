// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** Collects the problems found in one comparison of two schemas, and limits the comparison's work. */
final class SchemaComparison {

    static final int MAX_STEPS = 2_000_000;
    private static final int MAX_PROBLEMS = 50;

    private final Set<String> problems = new LinkedHashSet<>();
    private final CompatibilityCheck check;
    private long steps;

    private static final class TooMuchWork extends RuntimeException {}

    private SchemaComparison(CompatibilityCheck check) {
        this.check = check;
    }

    static List<String> run(CompatibilityCheck check, Consumer<SchemaComparison> rules) {
        SchemaComparison comparison = new SchemaComparison(check);
        try {
            rules.accept(comparison);
        } catch (TooMuchWork | StackOverflowError e) {
            comparison.problems.add(
                    "the schemas are too complex to compare; simplify them, or set the compatibility level NONE");
        }
        return List.copyOf(comparison.problems);
    }

    static List<String> ofTypes(ParsedSchema reader, ParsedSchema writer) {
        return List.of("the reader's schema type is " + reader.type() + ", the writer's is " + writer.type());
    }

    /** Ends the comparison if the work exceeds the limit. */
    void spend(long work) {
        steps += work;
        if (!check.spend(work) || steps > MAX_STEPS) {
            throw new TooMuchWork();
        }
    }

    /** Adds a problem. An empty path means the whole schema. */
    void report(String path, String problem) {
        if (problems.size() < MAX_PROBLEMS) {
            problems.add(path.isEmpty() ? problem : "field '" + path + "': " + problem);
        }
    }

    static String child(String path, String name) {
        return path.isEmpty() ? name : path + "." + name;
    }
}
