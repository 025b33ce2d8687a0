// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.conventions.Sources.Source;
import io.tailrace.cluster.memory.MemoryPlan;
import io.tailrace.cluster.memory.MemoryUse;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A share of the heap that the memory plan does not know would come on top of its ceiling. */
@Tag("slow")
final class HeapSizeTest {

    private static final List<Source> SOURCES = Sources.all().stream()
            .filter(source -> source.isMain() && source.isJava() && !source.isIn("bench/", "tests/"))
            .toList();

    @Test
    void onlyListedFilesReadTheSizeOfTheHeap() {
        assertThat(filesWith("(\\.|::)(max|total|free)Memory\\b|getHeapMemoryUsage|MemoryPoolMXBean|MaxHeapSize"))
                .as("add a MemoryUse, and charge its account")
                .containsExactlyInAnyOrder(
                        "NodeCore", // creates the plan
                        "ItemLimit", // limits single items
                        "ParsedSchemas", // in a released constructor that nodes do not call
                        "JvmSummary", // these two print it
                        "JvmReport");
    }

    @Test
    void onlyListedClassesTakeTheSizeFromThePlan() {
        assertThat(DependencyRulesTest.CLASSES.get(MemoryPlan.class).getMethod("heapBytes").getAccessesToSelf().stream()
                        .map(call -> call.getOriginOwner().getSimpleName()))
                .containsOnly(
                        "WorkerLanes", // a number of threads
                        "IndexLane", // a number of open files
                        "PlannedMemory"); // the limit for parsing one schema
    }

    @Test
    void noBudgetIsSharedByTheNodesOfAProcess() {
        assertThat(filesWith("static (final )?(MemoryPlan|MemoryAccount|RequestBudget|\\w+Memory) \\w+\\s*[=;]"))
                .isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void eachUseHasAUser(MemoryUse use) {
        assertThat(filesWith("MemoryUse\\." + use + "\\b")).isNotEmpty();
    }

    private static List<String> filesWith(String regex) {
        Pattern pattern = Pattern.compile(regex);
        return SOURCES.stream()
                .filter(source -> source.lines().stream().anyMatch(pattern.asPredicate()))
                .map(source -> source.path().replaceAll(".*/|\\.java", ""))
                .toList();
    }
}
