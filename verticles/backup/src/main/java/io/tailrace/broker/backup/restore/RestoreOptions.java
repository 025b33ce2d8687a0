// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup.restore;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.ImageBuilder;
import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.cluster.metadata.RemoteImage;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.internals.Topic;

/**
 * The operator's choices for the restore of a cluster. They must be equal on all nodes.
 *
 * @param partial whether to skip damaged objects instead of failing
 * @param schemaIdsToSkip the number of schema ids to leave unused. The old cluster may have assigned them after the
 *     restore point, and clients may have cached them
 */
public record RestoreOptions(boolean partial, int schemaIdsToSkip) {

    public static final int MIN_SCHEMA_IDS_TO_SKIP = 100_000;

    /** The settings of a topic that keep all of its records. */
    public static final Map<String, String> NO_RETENTION =
            Map.of(TopicConfig.RETENTION_MS_CONFIG, "-1", TopicConfig.RETENTION_BYTES_CONFIG, "-1");

    /** Returns the metadata with {@link #NO_RETENTION} on all topics of users. */
    public static ClusterImage withoutRetention(ClusterImage cluster) {
        return ImageBuilder.apply(
                cluster,
                cluster.topics().keySet().stream()
                        .filter(name -> !Topic.isInternal(name))
                        .<MetadataRecord>map(name ->
                                new MetadataRecord.ConfigChanged(ConfigTarget.topic(name), NO_RETENTION, List.of()))
                        .toList());
    }

    /** Returns the topics that use tiered storage, sorted by name. They may be too large for the local disks. */
    public static List<TopicImage> tieredTopics(ClusterImage cluster) {
        return new TreeMap<>(cluster.topics())
                .values().stream().filter(RemoteImage::isTiered).toList();
    }

    /** Returns the metadata with tiered storage turned off for all topics. */
    public static ClusterImage withoutTiering(ClusterImage cluster) {
        List<String> removed = List.of(TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG);
        return ImageBuilder.apply(
                cluster,
                tieredTopics(cluster).stream()
                        .map(it -> new MetadataRecord.ConfigChanged(ConfigTarget.topic(it.name()), Map.of(), removed))
                        .toList());
    }

    public static ClusterImage without(ClusterImage cluster, List<TopicImage> topics) {
        return ImageBuilder.apply(
                cluster,
                topics.stream()
                        .map(it -> new MetadataRecord.TopicDeleted(it.id()))
                        .toList());
    }
}
