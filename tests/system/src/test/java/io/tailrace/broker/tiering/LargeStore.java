// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.broker.controller.MetaProperties;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ImageBuilder;
import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import io.tailrace.cluster.metadata.codec.ImageSnapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;

/** The metadata of a node whose topic has 100 TB in the remote store: 1.5 million objects in 100 partitions. */
final class LargeStore {
    static final String TOPIC = "archive";

    private static final int PARTITIONS = 100;
    private static final int OBJECT_BYTES = 64 << 20;

    private LargeStore() {}

    /** Prepares the data directory as a restore does, and returns the log of each partition. */
    static RemoteLog prepare(Path data) throws IOException {
        RemoteLog log = RemoteLog.empty(1, 0);
        for (long bytes = 0; bytes < 1_000_000_000_000L; bytes += OBJECT_BYTES) {
            RemoteSpan.ObjectRef object = new RemoteSpan.ObjectRef(0, bytes, OBJECT_BYTES, 2_000);
            log = log.append(new RemoteSpan(0, log.endOffset(), log.endOffset() + 65_536, OBJECT_BYTES, 1, object), 0);
        }
        String clusterId = Uuid.randomUuid().toString();
        Uuid topicId = Uuid.randomUuid();
        List<Integer> node = List.of(1);
        List<PartitionImage> partitions = IntStream.range(0, PARTITIONS)
                .mapToObj(index -> new PartitionImage(
                        index, node, node, List.of(), List.of(), List.of(), List.of(), PartitionImage.NO_LEADER, 1, 0))
                .toList();
        List<MetadataRecord> records = new ArrayList<>(List.of(
                new MetadataRecord.ClusterFormed(clusterId),
                new MetadataRecord.BrokerRegistered(1, 2, Uuid.ONE_UUID, List.of(), Optional.empty(), true),
                new MetadataRecord.TopicCreated(
                        TOPIC, topicId, partitions, Map.of("remote.storage.enable", "true", "retention.ms", "-1")),
                new MetadataRecord.RemoteStoreClaimed(Uuid.randomUuid())));
        for (int index = 0; index < PARTITIONS; index++) {
            records.add(new MetadataRecord.RemoteLogChanged(topicId, index, log));
        }
        MetaProperties.claim(List.of(Files.createDirectories(data)), 1, Optional.of(clusterId));
        Files.write(
                data.resolve("restored.metadata"),
                ImageSnapshot.encode(ImageBuilder.apply(ClusterImage.empty(""), records)));
        return log;
    }
}
