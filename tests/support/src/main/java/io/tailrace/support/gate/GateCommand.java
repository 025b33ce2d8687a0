// SPDX-License-Identifier: Apache-2.0
package io.tailrace.support.gate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.mapping;

import io.tailrace.support.gate.ClassTable.Row;
import java.io.IOException;
import java.io.Reader;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The command {@code .ci/gate}, whose head has the usage. It runs in the repository's top folder. */
final class GateCommand {

    private static final Path OUTPUT = Path.of("target", "gate");
    private static final Path MEASURED = Path.of("target", "cpu-by-class.txt");
    private static final Duration MAX_TURN_AGE = Duration.ofDays(7);

    private GateCommand() {}

    static void main(String[] args) throws IOException, InterruptedException {
        try {
            run(List.of(args));
        } catch (IllegalArgumentException refused) {
            System.err.println("gate: " + refused.getMessage());
            System.exit(2);
        }
    }

    private static void run(List<String> args) throws IOException, InterruptedException {
        Gate gate = read();
        switch (args.isEmpty() ? "" : args.getFirst()) {
            case "select" -> {
                check(gate);
                report(gate, select(gate, args.subList(1, args.size())));
            }
            case "next" -> next(gate, args.size() > 1 ? args.get(1) : "HEAD");
            case "record" -> Files.write(Path.of(ClassTable.FILE), gate.table().linesWith(measured()));
            default -> throw new IllegalArgumentException("choose select, next or record");
        }
    }

    private static Gate read() throws IOException, InterruptedException {
        Properties turn = new Properties();
        try (Reader file = Files.newBufferedReader(Path.of(Turn.FILE))) {
            turn.load(file);
        }
        List<TestClass> sources = new ArrayList<>();
        for (String path : git("ls-files", "--cached", "--others", "--exclude-standard", "*/src/test/java/*.java")) {
            // The index still has a file whose deletion is not staged.
            if (Files.exists(Path.of(path))) {
                sources.add(new TestClass(path, Files.readString(Path.of(path))));
            }
        }
        return new Gate(new ClassTable(Files.readAllLines(Path.of(ClassTable.FILE))), Turn.of(turn), sources);
    }

    private static void check(Gate gate) throws IOException, InterruptedException {
        List<String> problems = new ArrayList<>(gate.problems());
        // Nothing else would notice a rotation that has stopped.
        if (git("status", "--porcelain", Turn.FILE).isEmpty()
                && commitSeconds("HEAD") - commitSeconds(Turn.FILE) > MAX_TURN_AGE.toSeconds()) {
            problems.add(Turn.FILE + " is over a week older than the newest commit."
                    + " Run .ci/gate next with the last commit that has landed.");
        }
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException(
                    "check " + ClassTable.FILE + " and " + Turn.FILE + ":\n  " + String.join("\n  ", problems));
        }
    }

    private static long commitSeconds(String commitOrPath) throws IOException, InterruptedException {
        return Long.parseLong(git("log", "-1", "--format=%ct", commitOrPath).getFirst());
    }

    private static List<TestClass> select(Gate gate, List<String> options) throws IOException, InterruptedException {
        if (options.isEmpty()) {
            return ofTurn(gate);
        }
        if (options.equals(List.of("--all"))) {
            return gate.all();
        }
        if (options.size() == 2 && options.getFirst().equals("--all")) {
            return ofPart(gate, options.getLast());
        }
        if (options.size() == 2 && options.getFirst().equals("--subject")) {
            List<String> subjects = List.of(options.getLast().split(",", -1));
            for (String subject : subjects) {
                if (gate.sources().stream().noneMatch(it -> it.isOfSubject(subject))) {
                    throw new IllegalArgumentException("no package of the tests is named '" + subject + "'");
                }
            }
            return gate.ofSubjects(subjects);
        }
        throw new IllegalArgumentException("the options are --all [PART] and --subject NAME[,NAME]");
    }

    private static List<TestClass> ofPart(Gate gate, String part) {
        List<TestClass> tests = gate.inPlace(part);
        if (tests.isEmpty() && !part.equals("checks")) {
            throw new IllegalArgumentException("there is no part '" + part + "'; choose checks, always, or 1 to "
                    + gate.table().slices());
        }
        return tests;
    }

    private static List<TestClass> ofTurn(Gate gate) throws IOException, InterruptedException {
        Turn turn = gate.turn();
        Set<String> changed = new HashSet<>(git("diff", "--name-only", turn.since(), "--"));
        changed.addAll(git("ls-files", "--others", "--exclude-standard"));
        List<String> formerRows = git("diff", "--no-color", "--unified=0", turn.since(), "--", ClassTable.FILE).stream()
                .filter(line -> line.matches("-[A-Z].*"))
                .map(line -> line.substring(1))
                .toList();
        System.out.printf(
                "The gate has slice %d of %d, for %d of its %d CPU seconds. It adds what has changed since %s or has failed.%n",
                turn.slice(), gate.table().slices(), gate.cpuSecondsOfGate(turn.slice()), Gate.BUDGET, turn.since());
        return gate.ofTurn(changed, new ClassTable(formerRows));
    }

    /** Prints the choice, and writes it for {@code .ci/run}. */
    private static void report(Gate gate, List<TestClass> selected) throws IOException {
        List<TestClass> leftOut = new ArrayList<>(gate.integrationTests());
        leftOut.removeAll(selected);
        print("Runs", selected, gate.table());
        print("Leaves out", leftOut, gate.table());
        Files.createDirectories(OUTPUT);
        Files.write(
                OUTPUT.resolve("selected"),
                selected.stream().map(TestClass::path).toList());
        Files.write(
                OUTPUT.resolve("left-out"),
                leftOut.stream().map(TestClass::name).toList());
    }

    private static void print(String verb, List<TestClass> tests, ClassTable table) {
        List<Row> rows =
                tests.stream().map(it -> table.row(it.name()).orElseThrow()).toList();
        System.out.printf(
                "%s %d integration test classes, for %d CPU seconds:%n",
                verb, rows.size(), rows.stream().mapToInt(Row::cpuSeconds).sum());
        rows.stream()
                .collect(groupingBy(GateCommand::label, TreeMap::new, mapping(Row::name, joining(" "))))
                .forEach((place, names) -> System.out.println("  " + place + ": " + names));
    }

    private static String label(Row row) {
        return (row.isInSlice() ? "slice " : row.isWeekly() ? "weekly " : "") + row.place();
    }

    private static void next(Gate gate, String commit) throws IOException, InterruptedException {
        String landed = git("rev-parse", "--verify", commit + "^{commit}").getFirst();
        if (landed.equals(gate.turn().since())) {
            throw new IllegalArgumentException("this turn already follows " + commit);
        }
        Files.write(
                Path.of(Turn.FILE),
                gate.turn().next(gate.table().slices(), landed).lines());
    }

    /** Reads the lines of {@code CpuByClass}. */
    private static Map<String, Integer> measured() throws IOException {
        Map<String, Integer> costs = new HashMap<>();
        for (String line : Files.readAllLines(MEASURED)) {
            double total = Double.parseDouble(line.strip().split(" ", 2)[0]);
            costs.put(line.substring(line.lastIndexOf('.') + 1), (int) Math.round(total));
        }
        return costs;
    }

    private static List<String> git(String... words) throws IOException, InterruptedException {
        List<String> command = Stream.concat(Stream.of("git"), Stream.of(words)).toList();
        Process git =
                new ProcessBuilder(command).redirectError(Redirect.INHERIT).start();
        String output = new String(git.getInputStream().readAllBytes(), UTF_8);
        if (git.waitFor() != 0) {
            throw new IllegalArgumentException(String.join(" ", command) + " has failed");
        }
        return output.lines().toList();
    }
}
