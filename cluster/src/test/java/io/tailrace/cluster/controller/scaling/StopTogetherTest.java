// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller.scaling;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.controller.ControllerEvent.VotersKnown;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Three voters stop at the same time. Node 1 is the controller. */
class StopTogetherTest {

    @Test
    void noNodeNeedsTheLogOrTheControllerAfterTheyAreGone() {
        for (String order : List.of("123", "132", "213", "231", "312", "321")) {
            ScaledCluster cluster = threeVoters();
            List<Integer> running =
                    new ArrayList<>(order.chars().mapToObj(it -> it - '0').toList());
            for (int round = 0; round < 3; round++) {
                for (int node : List.copyOf(running)) {
                    assertThat(running).as("the controller runs, in %s", order).contains(1);
                    int entries = cluster.harness.log.size();
                    boolean hasMajority = running.size() >= 2;
                    if (asksToStop(cluster, node)) {
                        running.remove((Integer) node);
                    }
                    assertThat(hasMajority || cluster.harness.log.size() == entries)
                            .as("no entry is written without a majority, in %s", order)
                            .isTrue();
                }
            }
            assertThat(running).as(order).isEmpty();
        }
    }

    @Test
    void theControllerDoesNotWaitForANodeThatWasKilled() {
        ScaledCluster cluster = threeVoters();
        assertThat(asksToStop(cluster, 2)).isFalse();
        assertThat(asksToStop(cluster, 1)).isFalse();
        assertThat(asksToStop(cluster, 3)).isTrue();
        assertThat(asksToStop(cluster, 1)).isFalse();
        cluster.harness.nowMs += 1_000;
        assertThat(asksToStop(cluster, 1)).isTrue();
    }

    private static ScaledCluster threeVoters() {
        ScaledCluster cluster = new ScaledCluster();
        cluster.join(2, 3);
        cluster.harness.created("a", 6, 3);
        cluster.harness.step(new VotersKnown(Set.of(1, 2, 3)));
        return cluster;
    }

    private static boolean asksToStop(ScaledCluster cluster, int node) {
        return cluster.beat(cluster.harness.broker(node), true).shouldShutDown();
    }
}
