// SPDX-License-Identifier: Apache-2.0
package io.tailrace.support.gate;

import static io.tailrace.support.gate.ClassTable.ALWAYS;

import io.tailrace.support.gate.ClassTable.Row;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** Decides which integration tests run, and whether the table keeps its budget and loses no class. */
record Gate(ClassTable table, Turn turn, List<TestClass> sources) {

    /** The CPU seconds of what always runs and of one slice. It leaves 300 of 4,200 to changed and failed classes. */
    static final int BUDGET = 3_900;

    /** Each class runs at least once in this many consecutive gates. */
    static final int MAX_TURNS = 7;

    List<TestClass> integrationTests() {
        return sources.stream().filter(TestClass::isIntegrationTest).toList();
    }

    /** Returns the classes of all gates together. */
    List<TestClass> all() {
        return select(test -> true);
    }

    List<TestClass> inPlace(String place) {
        return select(test -> isIn(test, place));
    }

    List<TestClass> ofSubjects(List<String> subjects) {
        return select(test -> subjects.stream().anyMatch(test::isOfSubject));
    }

    /**
     * Returns the classes of this turn.
     *
     * @param changed the paths that have changed in this turn
     * @param formerRows the rows that this turn has replaced. A class that has moved could otherwise miss both its slices
     */
    List<TestClass> ofTurn(Set<String> changed, ClassTable formerRows) {
        return select(test -> isIn(test, ALWAYS)
                || isIn(test, Integer.toString(turn.slice()))
                || turn.failed().containsKey(test.name())
                || hasChanged(test, changed)
                || formerRows
                        .row(test.name())
                        .filter(row -> !isIn(test, row.place()))
                        .isPresent());
    }

    private List<TestClass> select(Predicate<TestClass> isWanted) {
        return integrationTests().stream()
                .filter(test -> table.row(test.name()).filter(Row::isWeekly).isEmpty())
                .filter(isWanted)
                .toList();
    }

    private boolean isIn(TestClass test, String place) {
        return table.row(test.name()).filter(row -> row.place().equals(place)).isPresent();
    }

    /** A class inherits tests from its superclasses. */
    private boolean hasChanged(TestClass test, Set<String> changed) {
        return changed.contains(test.path())
                || test.superclass()
                        .flatMap(this::source)
                        .filter(it -> hasChanged(it, changed))
                        .isPresent();
    }

    private Optional<TestClass> source(String name) {
        return sources.stream().filter(it -> it.name().equals(name)).findFirst();
    }

    /** Returns a sentence for each fault of the table or the turn. */
    List<String> problems() {
        List<String> problems = new ArrayList<>();
        Set<String> names = new HashSet<>();
        for (TestClass test : integrationTests()) {
            if (!names.add(test.name())) {
                problems.add("Two classes are named " + test.name() + ". Rename one.");
            }
            problemOf(test).ifPresent(problem -> problems.add(test.name() + problem));
        }
        for (Row row : table.rows()) {
            if (row.isClass() && source(row.name()).isEmpty()) {
                problems.add("There is no class " + row.name() + ". Delete its row.");
            }
        }
        turn.failed().keySet().stream()
                .filter(name -> !names.contains(name))
                .forEach(name -> problems.add(Turn.FILE + " names " + name + ", which is no integration test."));
        if (turn.slice() < 1 || turn.slice() > table.slices()) {
            problems.add(Turn.FILE + " names slice " + turn.slice() + ", but the last is " + table.slices() + ".");
        }
        for (int slice = 1; slice <= table.slices(); slice++) {
            int cost = cpuSecondsOfGate(slice);
            if (cost > BUDGET) {
                problems.add("A gate with slice " + slice + " costs " + cost + " CPU seconds, and the budget is "
                        + BUDGET + ". Let a class share a cluster or replace another, or open a further slice.");
            }
        }
        Set<Integer> late = lateSlices();
        if (!late.isEmpty()) {
            problems.add("The slices " + late + " do not run within every " + MAX_TURNS + " consecutive gates.");
        }
        return problems;
    }

    private Optional<String> problemOf(TestClass test) {
        Optional<Row> row = table.row(test.name());
        if (row.isEmpty()) {
            return Optional.of(" has no row. Add one, and measure the class with .ci/run --subject.");
        }
        if (row.get().isWeekly() && !test.isOptional()) {
            return Optional.of(" would run in no gate. Its place must be 'always' or a slice.");
        }
        if (test.isSmoke() && !isIn(test, ALWAYS)) {
            return Optional.of(" is part of mvn verify, so its place must be 'always'.");
        }
        return Optional.empty();
    }

    int cpuSecondsOfGate(int slice) {
        return table.cpuSecondsIn(ALWAYS) + table.cpuSecondsIn(Integer.toString(slice));
    }

    /** Plays the rotation from each slice, and returns the slices that it does not reach in time. */
    private Set<Integer> lateSlices() {
        Set<Integer> late = new HashSet<>();
        int slices = table.slices();
        for (int first = 1; first <= slices; first++) {
            Set<Integer> reached = new HashSet<>();
            Turn played = new Turn(first, turn.since(), turn.failed());
            for (int i = 0; i < MAX_TURNS; i++) {
                reached.add(played.slice());
                played = played.next(slices, turn.since());
            }
            for (int slice = 1; slice <= slices; slice++) {
                if (!reached.contains(slice)) {
                    late.add(slice);
                }
            }
        }
        return late;
    }
}
