// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import io.tailrace.protocol.view.ViewDefinition;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;

/**
 * The description of a tiered topic that its cluster keeps in the remote store. It has all that another cluster needs
 * to attach the topic.
 *
 * @param configs the topic's own settings
 * @param inherited the retention settings that the topic takes from its cluster
 * @param lastProducerId the end of the cluster's {@linkplain ProducerIdRanges range of producer ids}
 * @param partitions indexed by partition number
 */
public record StoredTopic(
        String name,
        Uuid id,
        int replicationFactor,
        Map<String, String> configs,
        Map<String, String> inherited,
        long lastProducerId,
        List<Partition> partitions) {

    /** @param log an empty log of generation 0 if the partition has no remote log yet */
    public record Partition(int leaderEpoch, RemoteLog log) {}

    public StoredTopic {
        configs = ViewDefinition.withoutRetired(configs);
        inherited = Map.copyOf(inherited);
        partitions = List.copyOf(partitions);
    }
}
