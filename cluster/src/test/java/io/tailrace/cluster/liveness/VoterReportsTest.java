// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.controller.ControllerHarness;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class VoterReportsTest {

    private static final List<Integer> VOTERS = List.of(1, 2, 3);
    private static final Map<Integer, Long> MISSING = Map.of(3, 30L);

    private final VoterReports reports = new VoterReports();

    @Test
    void needsAMajorityThatMissesTheSameProcess() {
        reports.add(1, 100, new Ping.Reply(7, VOTERS, 900, MISSING, 0));
        assertThat(reports.missing(3, 30, VOTERS, 7, 200)).isEmpty();

        reports.add(2, 150, new Ping.Reply(7, VOTERS, 900, MISSING, 0));
        assertThat(reports.missing(3, 30, VOTERS, 7, 200)).contains(new VoterReports.Missing(3, 30, 100, 7));
        assertThat(reports.missing(3, 31, VOTERS, 7, 200)).isEmpty();
    }

    @Test
    void ignoresReportsThatAreOldOrOfAnotherTermOrQuorum() {
        reports.add(1, 100, new Ping.Reply(7, VOTERS, 900, MISSING, 0));
        reports.add(2, 100, new Ping.Reply(7, VOTERS, 900, MISSING, 0));

        assertThat(reports.missing(3, 30, VOTERS, 7, 5_000)).isEmpty();
        assertThat(reports.missing(3, 30, VOTERS, 8, 200)).isEmpty();
        assertThat(reports.missing(3, 30, List.of(1, 2, 4), 7, 200)).isEmpty();
    }

    @Test
    void aStallIsSharedIfItHitsAllInSyncReplicasOfAPartition() {
        ControllerHarness cluster = ControllerHarness.leadingThree().withNodes("a", "a", "a", "a", "a");
        cluster.place(1, 4, 5);

        reports.add(1, 100, new Ping.Reply(7, VOTERS, 900, Map.of(), 0, Ping.VERSION, List.of(4, 6), List.of(), false));

        assertThat(reports.sharesStall(5, cluster.published(), VOTERS, 200)).isTrue();
        assertThat(reports.sharesStall(4, cluster.published(), VOTERS, 200)).isFalse();
        assertThat(reports.sharesStall(6, cluster.published(), VOTERS, 200)).isFalse();
    }
}
