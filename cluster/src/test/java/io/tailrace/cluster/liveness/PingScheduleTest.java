// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.controller.ControllerHarness;
import io.tailrace.cluster.metadata.ClusterImage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PingScheduleTest {

    private static final List<Integer> THREE = List.of(1, 2, 3);

    private final PingSchedule schedule = new PingSchedule(1, 3_000);

    @ParameterizedTest
    @CsvSource({"1, 1", "1, 2", "1, 3", "1, 4", "1, 5", "1, 7", "2, 2", "2, 3", "2, 4", "2, 6"})
    void eachRoundReachesJustAMajorityAndNoVoterIsSkippedTwice(int firstVoter, int lastVoter) {
        List<Integer> voters =
                IntStream.rangeClosed(firstVoter, lastVoter).boxed().toList();
        Set<Integer> reachedBefore = Set.copyOf(voters);
        for (int round = 0; round < 10; round++) {
            Set<Integer> reached = new HashSet<>(Set.of(1));
            for (int target : round(voters, true)) {
                reached.add(target);
                schedule.answered(target);
            }
            assertThat(voters).filteredOn(reached::contains).hasSize(voters.size() / 2 + 1);
            assertThat(voters)
                    .filteredOn(Predicate.not(reachedBefore::contains))
                    .allMatch(reached::contains);
            reachedBefore = reached;
        }
    }

    @Test
    void allVotersArePingedWhileOneDoesNotRespond() {
        assertThat(round(THREE, true)).containsExactly(3);

        assertThat(round(THREE, true)).containsExactly(2, 3);
        schedule.answered(2);
        assertThat(round(THREE, true)).containsExactly(2, 3);
    }

    @Test
    void allVotersArePingedWhileAGrantIsMissing() {
        assertThat(round(THREE, false)).containsExactly(2, 3);
    }

    @ParameterizedTest
    @CsvSource({"1, 5, 4", "1, 100, 4", "4, 5, 8", "4, 100, 8"})
    void thePingsOfAHealthyNodeDoNotGrowWithTheCluster(int node, int nodes, int perSecond) {
        ClusterImage image = cluster(nodes);
        PingSchedule own = new PingSchedule(node, 3_000);
        if (THREE.contains(node)) {
            image.brokers().values().forEach(it -> own.heard(new Ping(it.id(), it.epoch(), false), 0));
        }

        assertThat(second(own, image, 0, -1)).hasSize(perSecond).isSubsetOf(THREE);
    }

    @Test
    void testsALinkFromAFailedRequestUntilAResponseHoweverLate() {
        ClusterImage image = cluster(5);
        PingSchedule own = new PingSchedule(4, 3_000);
        assertThat(second(own, image, 0, 5)).doesNotContain(5);

        own.doubt(5);
        assertThat(second(own, image, 1_000, 5)).containsOnlyOnce(5);
        assertThat(second(own, image, 2_000, 5)).containsOnlyOnce(5);
        assertThat(own.overdue(3_000)).containsExactly(5);
        assertThat(own.unreachable(6_900)).isEmpty();
        assertThat(own.unreachable(7_000)).containsExactly(5);

        own.answered(5);
        assertThat(own.unreachable(8_000)).isEmpty();
        assertThat(second(own, image, 8_000, 5)).doesNotContain(5);
    }

    @Test
    void aVoterTestsTheLinkToANodeThatItDoesNotHear() {
        ClusterImage image = cluster(4);
        second(schedule, image, 0, -1);

        assertThat(second(schedule, image, 1_000, 4)).containsOnlyOnce(4);
        assertThat(schedule.unreachable(4_000)).containsExactly(4);
    }

    private static ClusterImage cluster(int nodes) {
        return ControllerHarness.leadingThree()
                .withNodes(Collections.nCopies(nodes - 1, "a").toArray(String[]::new))
                .published();
    }

    /** Runs the rounds of one second, in which all but one node respond. Returns the receivers of the pings. */
    private static List<Integer> second(PingSchedule own, ClusterImage image, long fromMs, int silent) {
        List<Integer> pinged = new ArrayList<>();
        for (long nowMs = fromMs; nowMs < fromMs + 1_000; nowMs += Ping.INTERVAL_MS) {
            for (int target : own.nextRound(image, THREE, true, nowMs)) {
                pinged.add(target);
                if (target != silent) {
                    own.answered(target);
                }
            }
        }
        return pinged;
    }

    private List<Integer> round(List<Integer> voters, boolean isGrantedByAll) {
        return schedule.nextRound(ClusterImage.empty("cluster"), voters, isGrantedByAll, 0);
    }
}
