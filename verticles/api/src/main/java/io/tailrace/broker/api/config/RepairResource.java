// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.config;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.BusException;
import io.tailrace.cluster.bus.FoundCorrupt;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.protocol.RepairProtocol;
import io.vertx.core.Future;
import java.util.List;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Serves the {@link RepairProtocol}. The replica counts as corrupt, so it is deleted only after it has left the ISR and ELR. */
public record RepairResource(int nodeId, Bus bus, MetadataView metadata) implements CommandConfigsApi.Resource {

    @Override
    public byte type() {
        return RepairProtocol.RESOURCE_TYPE;
    }

    /** The same as for a reassignment, which can delete a replica too. */
    @Override
    public List<AclOperation> commandOperations() {
        return List.of(AclOperation.ALTER);
    }

    @Override
    public Future<DescribeConfigsResponseData> describe(DescribeConfigsRequestData request, boolean isFromNode) {
        return Future.succeededFuture(CommandConfigsApi.described(
                request, Outcome.refused(Errors.INVALID_REQUEST, "A repair has no settings."), List.of()));
    }

    @Override
    public Future<IncrementalAlterConfigsResponseData> command(
            IncrementalAlterConfigsRequestData request, boolean isFromNode) {
        return repair(request.resources().iterator().next(), request.validateOnly())
                .map(outcome -> CommandConfigsApi.reported(request, outcome));
    }

    private Future<Outcome> repair(AlterConfigsResource command, boolean validateOnly) {
        String index = CommandConfigsApi.arguments(command).getOrDefault(RepairProtocol.PARTITION, "");
        TopicImage topic = metadata.image().topics().get(command.resourceName());
        if (topic == null
                || !index.matches("[0-9]{1,9}")
                || Integer.parseInt(index) >= topic.partitions().size()) {
            return Future.succeededFuture(
                    Outcome.refused(Errors.UNKNOWN_TOPIC_OR_PARTITION, "There is no such partition."));
        }
        PartitionImage partition = topic.partitions().get(Integer.parseInt(index));
        if (partition.leader() == nodeId
                || partition.leader() == PartitionImage.NO_LEADER
                || !partition.isr().contains(nodeId)
                || partition.isUnderReplicated()) {
            return Future.succeededFuture(Outcome.refused(
                    Errors.REPLICA_NOT_AVAILABLE,
                    "Node " + nodeId + " repairs a replica only while it follows, and all replicas are in sync."));
        }
        if (validateOnly) {
            return Future.succeededFuture(Outcome.ok());
        }
        PartitionKey key = PartitionKey.of(topic, partition.index());
        return bus.ask(bus.shardOf(key), new FoundCorrupt(key))
                .map(Outcome.ok())
                .otherwise(failure -> Outcome.refused(BusException.errorOf(failure), failure.toString()));
    }
}
