// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.httpapi;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class HealthResourceTest {

    @Test
    void countsTheReplicasThatOthersWaitFor() {
        ClusterImage image = withPartitions(
                partition(0, List.of(1, 2, 3), List.of(1, 2, 3), List.of()),
                partition(1, List.of(1, 2, 3), List.of(1, 3), List.of()),
                partition(2, List.of(1, 3), List.of(1), List.of()),
                partition(3, List.of(1, 2), List.of(1), List.of(2)));
        assertThat(HealthResource.outOfSync(image, 1)).isZero();
        assertThat(HealthResource.outOfSync(image, 2)).isOne();
        assertThat(HealthResource.outOfSync(image, 3)).isOne();
    }

    @Test
    void aReplicaWithoutALeaderDoesNotCount() {
        PartitionImage behind = partition(0, List.of(1, 2, 3), List.of(1), List.of());
        assertThat(HealthResource.outOfSync(withPartitions(behind), 2)).isOne();
        assertThat(HealthResource.outOfSync(withPartitions(behind.withLeader(PartitionImage.NO_LEADER)), 2))
                .isZero();
    }

    private static PartitionImage partition(int index, List<Integer> replicas, List<Integer> isr, List<Integer> added) {
        return new PartitionImage(index, replicas, isr, List.of(), List.of(), added, List.of(), 1, 0, 0);
    }

    private static ClusterImage withPartitions(PartitionImage... partitions) {
        ClusterImage none = ClusterImage.empty("a");
        TopicImage topic = new TopicImage("t", Uuid.ZERO_UUID, List.of(partitions), Map.of());
        return new ClusterImage(
                none.clusterId(),
                none.version(),
                none.controllerId(),
                Map.of(topic.name(), topic),
                none.topicNames(),
                none.brokers(),
                none.brokerConfigs(),
                none.groupConfigs(),
                none.clientMetricsConfigs(),
                none.features(),
                none.nextProducerId(),
                none.access());
    }
}
