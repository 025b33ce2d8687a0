// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import io.tailrace.protocol.view.ViewDefinition;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;

/**
 * The metadata of one topic.
 *
 * @param partitions indexed by partition number
 * @param configs the topic's own overrides, without defaults. The metadata log, its snapshots and backups all pass here,
 *     so a retired config is dropped here
 */
public record TopicImage(String name, Uuid id, List<PartitionImage> partitions, Map<String, String> configs) {

    public TopicImage {
        partitions = PartitionList.copyOf(partitions);
        configs = ViewDefinition.withoutRetired(configs);
    }
}
