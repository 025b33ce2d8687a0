// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;

/**
 * The metadata of one topic.
 *
 * @param partitions indexed by partition number
 * @param configs the topic's own overrides, without defaults
 */
public record TopicImage(String name, Uuid id, List<PartitionImage> partitions, Map<String, String> configs) {

    public TopicImage {
        partitions = PartitionList.copyOf(partitions);
        configs = Map.copyOf(configs);
    }
}
