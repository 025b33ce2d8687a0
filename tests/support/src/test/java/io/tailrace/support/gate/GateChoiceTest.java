// SPDX-License-Identifier: Apache-2.0
package io.tailrace.support.gate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class GateChoiceTest {

    private static final ClassTable NO_ROWS = new ClassTable(List.of());

    private final List<String> rows = new ArrayList<>(List.of(
            "# a comment",
            "checks 2000 always",
            "KillIT 50 always",
            "OneIT 10 1",
            "TwoIT 20 2",
            "PeerIT 0 kafka-peer"));
    private final List<TestClass> sources = new ArrayList<>(List.of(
            source("node/KillIT", ""),
            source("tiering/OneIT", ""),
            source("mirror/TwoIT", "final class TwoIT extends Cases {"),
            source("mirror/Cases", "abstract class Cases extends MoreCases {"),
            source("mirror/MoreCases", ""),
            source("mirror/PeerIT", "@Tag(\"kafka-peer\")")));
    private Turn turn = new Turn(1, "a", Map.of());

    @Test
    void aTurnRunsWhatAlwaysRunsAndOneSlice() {
        assertThat(gate().problems()).isEmpty();
        assertThat(ofTurn()).containsExactly("KillIT", "OneIT");
        turn = turn.next(2, "b");
        assertThat(ofTurn()).containsExactly("KillIT", "TwoIT");
        turn = turn.next(2, "c");
        assertThat(ofTurn()).containsExactly("KillIT", "OneIT");
    }

    @Test
    void aFurtherSliceMakesNoOtherSkipItsTurn() {
        assertThat(new Turn(4, "a", Map.of()).next(6, "b").slice()).isEqualTo(5);
        assertThat(new Turn(5, "a", Map.of()).next(6, "b").slice()).isEqualTo(6);
    }

    @Test
    void addsAClassWhoseFileOrSuperclassHasChanged() {
        assertThat(ofTurn("mirror/TwoIT")).containsExactly("KillIT", "OneIT", "TwoIT");
        assertThat(ofTurn("mirror/MoreCases")).containsExactly("KillIT", "OneIT", "TwoIT");
        assertThat(ofTurn("mirror/PeerIT")).containsExactly("KillIT", "OneIT");
    }

    @Test
    void addsAClassThatHasMovedButNotOneWithANewCost() {
        assertThat(names(gate().ofTurn(Set.of(), new ClassTable(List.of("TwoIT 20 1")))))
                .contains("TwoIT");
        assertThat(names(gate().ofTurn(Set.of(), new ClassTable(List.of("TwoIT 99 2")))))
                .doesNotContain("TwoIT");
    }

    @Test
    void addsAFailedClassForItsNumberOfTurns() {
        turn = new Turn(2, "a", Map.of("TwoIT", 2)).next(2, "b");
        assertThat(ofTurn()).containsExactly("KillIT", "OneIT", "TwoIT");
        turn = turn.next(2, "c").next(2, "d");
        assertThat(ofTurn()).containsExactly("KillIT", "OneIT");
    }

    @Test
    void thePartsTogetherAreAllButTheWeeklyClasses() {
        List<TestClass> parts = new ArrayList<>();
        List.of("always", "1", "2").forEach(place -> parts.addAll(gate().inPlace(place)));
        assertThat(names(parts)).containsExactly("KillIT", "OneIT", "TwoIT").isEqualTo(names(gate().all()));
    }

    @Test
    void aSubjectIsAPartOfAPackageAndNotOfAModule() {
        assertThat(names(gate().ofSubjects(List.of("mirror", "tiering")))).containsExactly("OneIT", "TwoIT");
        assertThat(gate().ofSubjects(List.of("tier", "system"))).isEmpty();
    }

    @Test
    void refusesASliceAboveTheBudget() {
        add("NewIT", Gate.BUDGET - 2070, "2", "");
        assertThat(gate().problems()).isEmpty();
        add("LastIT", 1, "2", "");
        assertThat(gate().problems()).singleElement().asString().contains("slice 2 costs " + (Gate.BUDGET + 1));
    }

    @Test
    void refusesAnEighthSlice() {
        add("SeventhIT", 1, "7", "");
        assertThat(gate().problems()).isEmpty();
        add("EighthIT", 1, "8", "");
        assertThat(gate().problems()).singleElement().asString().contains("within every 7 consecutive gates");
    }

    @Test
    void refusesATableThatLosesAClass() {
        sources.add(source("node/UnlistedIT", ""));
        sources.add(source("group/KillIT", ""));
        add("ParkedIT", 1, "full", "@Tag(\"cluster\")\nclass ParkedIT {\n    @EnabledIf(TestOptions.IS_FULL)");
        add("QuickIT", 1, "1", "@Tag(\"smoke\")");
        rows.add("GoneIT 1 1");
        turn = new Turn(3, "a", Map.of("TypoIT", 5));

        assertThat(gate().problems())
                .satisfiesExactly(
                        it -> assertThat(it).startsWith("UnlistedIT has no row"),
                        it -> assertThat(it).startsWith("Two classes are named KillIT"),
                        it -> assertThat(it).startsWith("ParkedIT would run in no gate"),
                        it -> assertThat(it).startsWith("QuickIT is part of mvn verify"),
                        it -> assertThat(it).startsWith("There is no class GoneIT"),
                        it -> assertThat(it).contains("names TypoIT"),
                        it -> assertThat(it).contains("names slice 3"));
    }

    @Test
    void refusesARowThatItCannotRead() {
        for (String row : List.of("OneIT 1", "OneIT 1.5 1", "OneIT 1 0", "OneIT -1 1")) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> new ClassTable(List.of(row)))
                    .withMessageEndingWith(row);
        }
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new ClassTable(List.of("OneIT 1 1", "OneIT 1 2")))
                .withMessageContaining("two rows for OneIT");
    }

    @Test
    void recordsCostsAndKeepsAllElse() {
        List<String> lines = gate().table().linesWith(Map.of("OneIT", 33, "SomeTest", 1));

        assertThat(lines).hasSameSizeAs(rows).startsWith("# a comment");
        rows.set(3, "OneIT 33 1");
        assertThat(new ClassTable(lines).rows())
                .containsExactlyElementsOf(gate().table().rows());
    }

    @Test
    void readsTheTurnThatItHasWritten() throws IOException {
        Turn written = new Turn(2, "10f7786a7", Map.of("TwoIT", 5));
        Properties file = new Properties();
        file.load(new StringReader(String.join("\n", written.lines())));
        assertThat(Turn.of(file)).isEqualTo(written);

        file.setProperty("faild.OneIT", "5");
        assertThatIllegalArgumentException().isThrownBy(() -> Turn.of(file)).withMessageContaining("faild.OneIT");
    }

    private void add(String name, int cpuSeconds, String place, String text) {
        rows.add(name + " " + cpuSeconds + " " + place);
        sources.add(source("node/" + name, text));
    }

    private Gate gate() {
        return new Gate(new ClassTable(rows), turn, sources);
    }

    private List<String> ofTurn() {
        return names(gate().ofTurn(Set.of(), NO_ROWS));
    }

    private List<String> ofTurn(String changed) {
        return names(gate().ofTurn(Set.of(source(changed, "").path()), NO_ROWS));
    }

    private static List<String> names(List<TestClass> tests) {
        return tests.stream().map(TestClass::name).toList();
    }

    private static TestClass source(String name, String text) {
        return new TestClass("tests/system/src/test/java/io/tailrace/" + name + ".java", text);
    }
}
