// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ImageBuilder;
import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.cluster.metadata.MetadataRecord.PartitionChanged;
import io.tailrace.cluster.metadata.MetadataRecord.PartitionsAdded;
import io.tailrace.cluster.metadata.MetadataRecord.TopicCreated;
import io.tailrace.cluster.metadata.MetadataRecord.TopicDeleted;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class ReplicaIndexTest {

    private static final int NODES = 9;

    private final Random random = new Random(21);

    /** Topics come, grow, move, go, and come again under names that were there; now and then an image is left out, or an older one is shown. */
    @Test
    void agreesWithAScanOfAllTopics() {
        ReplicaIndex index = new ReplicaIndex();
        ClusterImage image = ClusterImage.empty("c");
        ClusterImage older = image;
        for (int step = 0; step < 3_000; step++) {
            image = ImageBuilder.apply(image, List.of(change(image, step)));
            older = random.nextInt(50) == 0 ? image : older;
            ClusterImage shown = random.nextInt(20) == 0 ? older : image;
            if (random.nextInt(3) == 0) {
                int node = random.nextInt(NODES);
                assertThat(index.on(node, shown))
                        .as("step %d", step)
                        .containsExactlyInAnyOrderElementsOf(shown.topics().values().stream()
                                .filter(topic -> topic.partitions().stream()
                                        .anyMatch(it -> it.replicas().contains(node)))
                                .toList());
                assertThat(index.notPreferred(shown))
                        .as("step %d", step)
                        .containsExactlyInAnyOrderElementsOf(shown.topics().values().stream()
                                .filter(topic -> topic.partitions().stream()
                                        .anyMatch(it ->
                                                it.leader() != it.replicas().getFirst()))
                                .toList());
            }
            if (random.nextInt(500) == 0) {
                index.clear();
            }
        }
    }

    private MetadataRecord change(ClusterImage image, int step) {
        String name = "t" + random.nextInt(30);
        TopicImage topic = image.topics().get(name);
        if (topic == null) {
            return new TopicCreated(name, new Uuid(1, step), List.of(partition(0)), Map.of());
        }
        int size = topic.partitions().size();
        return switch (random.nextInt(6)) {
            case 0 -> new TopicDeleted(topic.id());
            case 1 -> new PartitionsAdded(topic.id(), List.of(partition(size), partition(size + 1)));
            default -> new PartitionChanged(topic.id(), partition(random.nextInt(size)));
        };
    }

    private PartitionImage partition(int index) {
        List<Integer> replicas = new ArrayList<>();
        while (replicas.size() < 2) {
            int node = random.nextInt(NODES);
            if (!replicas.contains(node)) {
                replicas.add(node);
            }
        }
        int leader = random.nextInt(5) == 0 ? replicas.getLast() : replicas.getFirst();
        return PartitionImage.created(index, replicas).withLeader(leader);
    }
}
