// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

final class NodeHistoryTest {

    private long nowMs = 1_000;
    private final NodeHistory history = new NodeHistory(() -> nowMs);

    /** With nodes 1 to 3, of which {@code fenced} may be away. */
    private static ClusterImage image(int... fenced) {
        Map<Integer, BrokerImage> brokers = new HashMap<>();
        for (int id = 1; id <= 3; id++) {
            int node = id;
            boolean isFenced = Arrays.stream(fenced).anyMatch(one -> one == node);
            brokers.put(id, new BrokerImage(id, 1, Uuid.ZERO_UUID, List.of(), Optional.empty(), isFenced, false));
        }
        ClusterImage none = ClusterImage.empty("a");
        return new ClusterImage(
                "a",
                1,
                1,
                none.topics(),
                none.topicNames(),
                brokers,
                none.brokerConfigs(),
                none.groupConfigs(),
                none.clientMetricsConfigs(),
                none.features(),
                0,
                none.access());
    }

    @Test
    void knowsSinceWhenANodeIsAway() {
        history.apply(image(2));
        nowMs = 2_000;
        history.apply(image(2, 3));
        nowMs = 3_000;
        history.apply(image(2, 3));
        assertThat(history.awaySince(1)).isEmpty();
        assertThat(history.awaySince(2)).as("before this node started").isEmpty();
        assertThat(history.awaySince(3)).hasValue(2_000);

        history.apply(image());
        assertThat(history.awaySince(3)).isEmpty();
    }

    @Test
    void remembersTheDisksOfNodesThatAreAway() {
        PartitionStats.Node disks = new PartitionStats.Node(Map.of(), Map.of("/data", 7L));
        history.apply(image());
        history.remember(Map.of(3, disks));
        history.apply(image(3));
        assertThat(history.last(3)).isEqualTo(disks);
    }
}
