// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.cluster.controller.scaling.ScalingNodes;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.ImageBuilder;
import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.PartitionImage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

final class StateMetersTest implements MetadataView {

    private final MeterRegistry registry = new SimpleMeterRegistry();
    private ClusterImage image = ClusterImage.empty("cluster");

    @Override
    public ClusterImage image() {
        return image;
    }

    @Override
    public void onChange(Consumer<ClusterImage> listener) {}

    @Test
    void aReplicaThatIsMovingInDoesNotMakeItsPartitionUnderReplicated() {
        new StateMeters(registry, this);

        apply(movingToThree("healthy", List.of(1, 2)));
        assertThat(gauge("tailrace.cluster.partitions.under.replicated")).isZero();

        apply(movingToThree("degraded", List.of(1, 3)));
        assertThat(gauge("tailrace.cluster.partitions.under.replicated")).isOne();
    }

    private static MetadataRecord movingToThree(String topic, List<Integer> isr) {
        PartitionImage partition =
                new PartitionImage(0, List.of(1, 2, 3), isr, List.of(), List.of(), List.of(3), List.of(), 1, 0, 0);
        return new MetadataRecord.TopicCreated(topic, new Uuid(1, topic.hashCode()), List.of(partition), Map.of());
    }

    @Test
    void aNodeWithStorageIsDownWhileItIsFencedAndRegistered() {
        new StateMeters(registry, this);
        for (int node = 1; node <= 3; node++) {
            apply(new MetadataRecord.BrokerRegistered(
                    node, node, new Uuid(1, node), List.of(), Optional.empty(), false));
            apply(new MetadataRecord.BrokerFencingChanged(node, node, node > 1));
        }
        apply(new MetadataRecord.ConfigChanged(
                ConfigTarget.broker(3), Map.of(ScalingNodes.STATELESS, "true"), List.of()));
        assertThat(gauge("tailrace.cluster.nodes.down")).isOne();

        apply(new MetadataRecord.BrokerUnregistered(2, 2));
        assertThat(gauge("tailrace.cluster.nodes.down")).isZero();
    }

    private void apply(MetadataRecord record) {
        image = ImageBuilder.apply(image, List.of(record));
    }

    private double gauge(String name) {
        return registry.get(name).gauge().value();
    }
}
