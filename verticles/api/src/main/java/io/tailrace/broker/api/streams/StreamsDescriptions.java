// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.streams;

import io.tailrace.cluster.group.streams.TopologyDescription;
import io.tailrace.cluster.group.streams.TopologyDescription.GlobalStore;
import io.tailrace.cluster.group.streams.TopologyDescription.Node;
import io.tailrace.cluster.group.streams.TopologyDescription.Part;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TopologyDescriptionGlobalStore;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TopologyDescriptionNode;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TopologyDescriptionSubtopology;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateRequestData;

/** Descriptions of topologies, as members send them and administrators get them. */
final class StreamsDescriptions {

    private StreamsDescriptions() {}

    static TopologyDescription read(StreamsGroupTopologyDescriptionUpdateRequestData.TopologyDescription said) {
        return new TopologyDescription(
                said.subtopologies().stream()
                        .map(part -> new Part(
                                part.subtopologyId(),
                                part.nodes().stream()
                                        .map(StreamsDescriptions::read)
                                        .toList()))
                        .toList(),
                said.globalStores().stream()
                        .map(store -> new GlobalStore(read(store.source()), read(store.processor())))
                        .toList());
    }

    private static Node read(StreamsGroupTopologyDescriptionUpdateRequestData.TopologyDescriptionNode node) {
        return new Node(
                node.name(), node.nodeType(), node.sourceTopics(), node.sinkTopic(), node.stores(), node.successors());
    }

    static StreamsGroupDescribeResponseData.TopologyDescription toResponse(TopologyDescription description) {
        return new StreamsGroupDescribeResponseData.TopologyDescription()
                .setSubtopologies(description.parts().stream()
                        .map(part -> new TopologyDescriptionSubtopology()
                                .setSubtopologyId(part.subtopology())
                                .setNodes(part.nodes().stream()
                                        .map(StreamsDescriptions::toResponse)
                                        .toList()))
                        .toList())
                .setGlobalStores(description.globalStores().stream()
                        .map(store -> new TopologyDescriptionGlobalStore()
                                .setSource(toResponse(store.source()))
                                .setProcessor(toResponse(store.processor())))
                        .toList());
    }

    private static TopologyDescriptionNode toResponse(Node node) {
        return new TopologyDescriptionNode()
                .setName(node.name())
                .setNodeType(node.type())
                .setSourceTopics(node.sources())
                .setSinkTopic(node.sink())
                .setStores(node.stores())
                .setSuccessors(node.successors());
    }
}
