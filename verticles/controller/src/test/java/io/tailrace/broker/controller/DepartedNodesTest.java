// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import static io.tailrace.broker.controller.DepartedNodes.AWAY_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.controller.scaling.ScalingNodes;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class DepartedNodesTest {

    private final TestController controller = new TestController();
    private final DepartedNodes nodes = new DepartedNodes(10 * AWAY_MS);

    @Test
    void statelessNodesAreTakenOutAfterAMinute() {
        assertThat(controller.register(1, new Uuid(9, 1))).isPositive();
        assertThat(controller.registerStateless(2)).isPositive();
        ClusterImage away = controller.image();
        assertThat(nodes.due(away, 0)).isEmpty();
        assertThat(nodes.due(away, AWAY_MS - 1)).isEmpty();
        assertThat(nodes.due(away, AWAY_MS)).containsExactly(2);

        assertThat(nodes.due(away, AWAY_MS + 1)).isEmpty();
        controller.fence(2, false);
        assertThat(nodes.due(controller.image(), 2 * AWAY_MS)).isEmpty();
        assertThat(nodes.due(away, 4 * AWAY_MS)).as("a new absence").isEmpty();
    }

    @Test
    void emptiedAndReplacedNodesAreTakenOutButNoneWithReplicas() {
        for (int node = 1; node <= 4; node++) {
            assertThat(controller.register(node, new Uuid(9, node))).isPositive();
            controller.fence(node, false);
        }
        assertThat(controller.createTopic("a", List.of(4), 1).partitions()).hasSize(1);
        for (int node = 2; node <= 4; node++) {
            controller.fence(node, true);
            controller.configure(
                    ConfigTarget.broker(node), ScalingNodes.KEY, node == 3 ? "lost" : ScalingNodes.LEAVING);
        }
        ClusterImage away = controller.image();
        assertThat(nodes.due(away, 0)).isEmpty();
        assertThat(nodes.due(away, AWAY_MS)).containsExactly(2);
        assertThat(nodes.due(away, 10 * AWAY_MS)).containsExactly(3);
    }
}
