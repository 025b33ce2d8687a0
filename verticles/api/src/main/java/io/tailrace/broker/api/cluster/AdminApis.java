// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.cluster;

import io.tailrace.broker.api.MutationQuota;
import io.tailrace.broker.api.NodeProperties;
import io.tailrace.broker.api.config.AlterConfigsApi;
import io.tailrace.broker.api.config.DescribeConfigsApi;
import io.tailrace.broker.api.config.IncrementalAlterConfigsApi;
import io.tailrace.broker.api.config.ListConfigResourcesApi;
import io.tailrace.broker.api.config.LoggerLevels;
import io.tailrace.broker.api.config.NodeSettings;
import io.tailrace.broker.api.topic.AlterPartitionReassignmentsApi;
import io.tailrace.broker.api.topic.CreatePartitionsApi;
import io.tailrace.broker.api.topic.CreateTopicsApi;
import io.tailrace.broker.api.topic.DeleteTopicsApi;
import io.tailrace.broker.api.topic.DescribeTopicPartitionsApi;
import io.tailrace.broker.api.topic.ElectLeadersApi;
import io.tailrace.broker.api.topic.ListPartitionReassignmentsApi;
import io.tailrace.broker.api.topic.MetadataApi;
import io.tailrace.broker.controller.ControllerClient;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.Outcome;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;

/** Creates the handlers for describing and administering a cluster, in the order of their keys. */
public final class AdminApis {

    private AdminApis() {}

    /**
     * The dependencies of the admin APIs.
     *
     * @param check validates this node's complete dynamic configuration against its local state
     * @param autoCreateTopics {@code auto.create.topics.enable}
     */
    public record Node(
            NodeProperties properties,
            Function<Map<String, String>, Future<Outcome>> check,
            boolean autoCreateTopics,
            MetadataView metadata,
            ControllerClient controller,
            Supplier<Future<QuorumState>> quorum,
            LoggerLevels loggers,
            MutationQuota mutations) {}

    public static List<KafkaApi<?>> all(Node node, Authorizer authorizer) {
        MetadataView metadata = node.metadata();
        ControllerClient controller = node.controller();
        NodeProperties properties = node.properties();
        NodeSettings settings = new NodeSettings(properties, metadata, node.check());
        return List.of(
                new MetadataApi(metadata, controller, authorizer, node.autoCreateTopics()),
                new CreateTopicsApi(metadata, controller, authorizer, properties, node.mutations()),
                new DeleteTopicsApi(metadata, controller, authorizer, node.mutations()),
                new DescribeConfigsApi(metadata, authorizer, properties, node.loggers()),
                new AlterConfigsApi(controller, authorizer, settings),
                new CreatePartitionsApi(metadata, controller, authorizer, node.mutations()),
                new ElectLeadersApi(controller, authorizer),
                new IncrementalAlterConfigsApi(controller, authorizer, settings, node.loggers()),
                new AlterPartitionReassignmentsApi(controller, authorizer),
                new ListPartitionReassignmentsApi(controller, authorizer),
                new DescribeQuorumApi(metadata, node.quorum(), authorizer),
                new UpdateFeaturesApi(controller, authorizer),
                new DescribeClusterApi(metadata, authorizer),
                new UnregisterBrokerApi(controller, authorizer),
                new ListConfigResourcesApi(metadata, authorizer),
                new DescribeTopicPartitionsApi(metadata, authorizer),
                new AddRaftVoterApi(metadata, controller, authorizer),
                new RemoveRaftVoterApi(metadata, controller, authorizer),
                new UnregisterControllerApi(node.quorum(), authorizer));
    }
}
