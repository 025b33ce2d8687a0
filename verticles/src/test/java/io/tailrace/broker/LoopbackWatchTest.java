// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.cluster.metadata.BrokerImage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

final class LoopbackWatchTest {
    private static BrokerImage node(int id, int port) {
        return new BrokerImage(
                id,
                1,
                Uuid.ZERO_UUID,
                List.of(new BrokerImage.Endpoint("PLAINTEXT", "PLAINTEXT", "localhost", port)),
                Optional.empty(),
                false,
                false);
    }

    @Test
    void warnsOnceIfTwoNodesAdvertiseTheSameLoopbackAddress() {
        LoopbackWatch watch =
                new LoopbackWatch(BrokerConfig.of(Map.of("node.id", "1", "listeners", "PLAINTEXT://:9092")));
        Map<Integer, BrokerImage> same = Map.of(1, node(1, 9092), 2, node(2, 9092));

        assertThat(watch.newWarnings(Map.of(1, node(1, 9092), 2, node(2, 9093))))
                .isEmpty();
        assertThat(watch.newWarnings(same))
                .singleElement()
                .asString()
                .contains("localhost:9092", "advertised.listeners");
        assertThat(watch.newWarnings(same)).isEmpty();
    }
}
