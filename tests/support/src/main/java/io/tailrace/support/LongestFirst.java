// SPDX-License-Identifier: Apache-2.0
package io.tailrace.support;

import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.ClassDescriptor;
import org.junit.jupiter.api.ClassOrderer;
import org.junit.jupiter.api.ClassOrdererContext;

/** Starts the longest test classes first, so that none of them runs alone at the end. The other classes keep their order. */
public final class LongestFirst implements ClassOrderer {

    /** The slowest classes that {@code .ci/run} lists. The console and the tutorial need no {@code NodeJvm}, which first records its archive. */
    private static final List<String> LONGEST = List.of(
            "SimulationTest",
            "PlantedMistakesTest",
            "ConsolePagesIT",
            "TutorialIT",
            "ConsoleRecordsIT",
            "GuidesIT",
            "RunbooksIT",
            "StreamsConformanceIT",
            "ClusterSlipsIT",
            "SlipsIT",
            "ShareMeasuresIT",
            "TieredStorageIT",
            "TieredDamageIT",
            "TieredClusterIT",
            "GatewayGuideIT",
            "ReactiveGroupsIT",
            "BackupFaultsIT",
            "MirrorFaultsIT",
            "MirrorIT",
            "GroupsIT",
            "LargeRecordsIT",
            "CompactionIT",
            "ClusterToolsIT",
            "KilledMembersIT",
            "GatewayClusterIT",
            "EveryNodeIT",
            "BackupClusterIT",
            "ConsoleClusterIT",
            "ConsoleIT",
            "ConsoleSchemasIT",
            "ConsoleLoginPageIT",
            "WebExamplesIT");

    @Override
    public void orderClasses(ClassOrdererContext context) {
        context.getClassDescriptors().sort(Comparator.comparingInt(LongestFirst::place));
    }

    private static int place(ClassDescriptor test) {
        int place = LONGEST.indexOf(test.getTestClass().getSimpleName());
        return place < 0 ? LONGEST.size() : place;
    }
}
