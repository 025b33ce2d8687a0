// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import io.tailrace.cluster.access.AccessImage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;

/**
 * All metadata of the cluster at one position of the metadata log. Immutable: a change makes a new image.
 *
 * <p>{@link ImageBuilder} builds it, and shares unchanged parts with the previous image; start from {@link #empty}.
 *
 * @param version the number of metadata records applied since the cluster was formed; it never decreases on a node
 * @param controllerId node id of the controller, or -1 if unknown
 * @param topics by name
 * @param topicNames name by topic id. The same object as in an earlier image if no topic was created, deleted or
 *     expanded in between
 * @param brokers by node id
 * @param brokerConfigs dynamic broker configs by node id as text; the empty string holds the cluster-wide defaults
 * @param groupConfigs dynamic group configs by group name
 * @param clientMetricsConfigs client metrics subscriptions by name (KIP-714)
 * @param features finalised feature levels by name
 * @param nextProducerId the lowest producer id that no node was given yet
 * @param access the ACLs, credentials and quotas
 * @param remote the state of tiered storage
 */
public record ClusterImage(
        String clusterId,
        long version,
        int controllerId,
        Map<String, TopicImage> topics,
        Map<Uuid, String> topicNames,
        Map<Integer, BrokerImage> brokers,
        Map<String, Map<String, String>> brokerConfigs,
        Map<String, Map<String, String>> groupConfigs,
        Map<String, Map<String, String>> clientMetricsConfigs,
        Map<String, Short> features,
        long nextProducerId,
        AccessImage access,
        RemoteImage remote) {

    /** Creates the image of a cluster without tiered storage. */
    public ClusterImage(
            String clusterId,
            long version,
            int controllerId,
            Map<String, TopicImage> topics,
            Map<Uuid, String> topicNames,
            Map<Integer, BrokerImage> brokers,
            Map<String, Map<String, String>> brokerConfigs,
            Map<String, Map<String, String>> groupConfigs,
            Map<String, Map<String, String>> clientMetricsConfigs,
            Map<String, Short> features,
            long nextProducerId,
            AccessImage access) {
        this(
                clusterId,
                version,
                controllerId,
                topics,
                topicNames,
                brokers,
                brokerConfigs,
                groupConfigs,
                clientMetricsConfigs,
                features,
                nextProducerId,
                access,
                RemoteImage.EMPTY);
    }

    /** Returns an image without controller, nodes or topics. */
    public static ClusterImage empty(String clusterId) {
        return new ClusterImage(
                clusterId,
                0,
                -1,
                Map.of(),
                Map.of(),
                Map.of(),
                Map.of(),
                Map.of(),
                Map.of(),
                Map.of(),
                0,
                AccessImage.EMPTY);
    }

    public Optional<TopicImage> topic(String name) {
        return Optional.ofNullable(topics.get(name));
    }

    public Optional<TopicImage> topic(Uuid id) {
        return Optional.ofNullable(topicNames.get(id)).map(topics::get);
    }

    /**
     * Returns the topics that differ from an earlier image, in no particular order. The time is proportional to the
     * changes, because images share the rest. Use it to react to a new image.
     */
    public List<TopicDifference> topicsSince(ClusterImage before) {
        if (before.topics == topics) {
            return List.of();
        }
        List<TopicDifference> changed = new ArrayList<>();
        PersistentMap.of(topics)
                .differences(
                        PersistentMap.of(before.topics),
                        (name, old, now) -> changed.add(new TopicDifference(old, now)));
        return changed;
    }

    /** Returns the names, by id, of the topics that were deleted since an earlier image. */
    public Map<Uuid, String> topicsDeletedSince(ClusterImage before) {
        Map<Uuid, String> deleted = new HashMap<>(0);
        for (TopicDifference topic : topicsSince(before)) {
            if (topic.before() != null && topic.deletedId() != null) {
                deleted.put(topic.deletedId(), topic.before().name());
            }
        }
        return deleted;
    }

    /** Returns a copy with another controller id and the same version. */
    public ClusterImage withController(int nodeId) {
        return new ClusterImage(
                clusterId,
                version,
                nodeId,
                topics,
                topicNames,
                brokers,
                brokerConfigs,
                groupConfigs,
                clientMetricsConfigs,
                features,
                nextProducerId,
                access,
                remote);
    }

    /** Returns the dynamic configs of a target; empty if it has none or does not exist. */
    public Map<String, String> configs(ConfigTarget target) {
        return switch (target.kind()) {
            case TOPIC -> topic(target.name()).map(TopicImage::configs).orElse(Map.of());
            case BROKER -> brokerConfigs.getOrDefault(target.name(), Map.of());
            case GROUP -> groupConfigs.getOrDefault(target.name(), Map.of());
            case CLIENT_METRICS -> clientMetricsConfigs.getOrDefault(target.name(), Map.of());
        };
    }

    /** Returns a feature's level, or 0 if it is disabled or unknown. */
    public short featureLevel(String feature) {
        return features.getOrDefault(feature, (short) 0);
    }

    public Optional<PartitionImage> partition(String topic, int index) {
        TopicImage image = topics.get(topic);
        return image == null || index < 0 || index >= image.partitions().size()
                ? Optional.empty()
                : Optional.of(image.partitions().get(index));
    }

    /**
     * Returns the broker epoch of the process with this incarnation id, or -1 if that process is not the node's
     * registered one.
     */
    public long brokerEpoch(int nodeId, Uuid incarnationId) {
        BrokerImage broker = brokers().get(nodeId);
        return broker != null && broker.incarnationId().equals(incarnationId) ? broker.epoch() : -1;
    }
}
