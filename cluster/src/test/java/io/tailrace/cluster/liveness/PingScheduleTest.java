// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.liveness.PingSchedule.Target;
import io.tailrace.cluster.metadata.ClusterImage;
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
            for (Target target : round(voters, true)) {
                assertThat(target.followsSkip()).isEqualTo(!reachedBefore.contains(target.nodeId()));
                reached.add(target.nodeId());
                schedule.answered(target.nodeId());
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
        assertThat(round(THREE, true)).containsExactly(new Target(3, false));

        assertThat(round(THREE, true)).containsExactly(new Target(2, true), new Target(3, false));
        schedule.answered(2);
        assertThat(round(THREE, true)).containsExactly(new Target(2, false), new Target(3, false));
    }

    @Test
    void allVotersArePingedWhileAGrantIsMissing() {
        assertThat(round(THREE, false)).extracting(Target::nodeId).containsExactly(2, 3);
    }

    private List<Target> round(List<Integer> voters, boolean isGrantedByAll) {
        return schedule.nextRound(ClusterImage.empty("cluster"), voters, isGrantedByAll, node -> true, 0);
    }
}
