// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import io.tailrace.broker.request.BrokerFeatures;
import io.tailrace.broker.request.BrokerFeatures.Range;
import io.tailrace.cluster.controller.ControllerConfig.FeatureLevels;
import io.tailrace.cluster.controller.ReleaseLevel;
import io.tailrace.cluster.controller.scaling.ScalingNodes;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.RemoteImage;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The features that this program supports and advertises, by Kafka's names (KIP-584).
 *
 * <p>Clients act on these levels, so only implemented features are listed. {@code metadata.version} gives the Kafka
 * release that tools assume: 7 is 3.3, 30 is 4.3. {@code group.version} 1 is the consumer group protocol of KIP-848.
 * {@code transaction.version} 2 gives each transaction an epoch of its own (KIP-890); 0 and 1 are the same here.
 * {@code streams.version} 1 is groups of Kafka Streams (KIP-1071). {@code share.version} 1 is share groups (KIP-932), 2
 * adds their dead letters (KIP-1191).
 */
public final class NodeFeatures {

    private static final Map<String, FeatureLevels> LEVELS = Map.of(
            "metadata.version", new FeatureLevels((short) 7, (short) 30, (short) 30),
            "group.version", new FeatureLevels((short) 0, (short) 1, (short) 1),
            "streams.version", new FeatureLevels((short) 0, (short) 1, (short) 1),
            "share.version", new FeatureLevels((short) 0, (short) 2, (short) 2),
            "transaction.version", new FeatureLevels((short) 0, (short) 2, (short) 2));

    private NodeFeatures() {}

    /** Returns the initial and the highest level of each feature for a new cluster. */
    public static Map<String, FeatureLevels> levels() {
        return LEVELS;
    }

    /**
     * Returns the levels that this node registers with.
     *
     * @param stores false for a node that stores no partitions
     */
    public static Map<String, FeatureLevels> levels(boolean stores) {
        return levels(stores, false);
    }

    /** @param hasRemoteStore whether this node can read tiered topics */
    public static Map<String, FeatureLevels> levels(boolean stores, boolean hasRemoteStore) {
        Map<String, FeatureLevels> all = new HashMap<>(LEVELS);
        all.put(ReleaseLevel.FEATURE, new FeatureLevels((short) 0, ReleaseLevel.CURRENT, (short) 0));
        if (hasRemoteStore) {
            all.put(RemoteImage.FEATURE, new FeatureLevels((short) 0, RemoteImage.ATTACHED_LOGS, (short) 0));
        }
        if (!stores) {
            all.put(ScalingNodes.STORAGE, new FeatureLevels((short) 0, (short) 0, (short) 0));
        }
        return all;
    }

    /** Returns the features for ApiVersions. */
    public static BrokerFeatures advertised(ClusterImage image) {
        SortedMap<String, Range> supported = new TreeMap<>();
        LEVELS.forEach((name, levels) -> supported.put(name, new Range(levels.lowest(), levels.highest())));
        SortedMap<String, Short> finalized = new TreeMap<>(image.features());
        finalized.values().removeIf(level -> level == 0);
        return new BrokerFeatures(supported, finalized, image.version() == 0 ? -1 : image.version());
    }
}
