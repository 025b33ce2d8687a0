// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.cluster;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.ShardSplit;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.bus.MoveLogs;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.TopicImage;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDir;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDirTopic;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirPartitionResult;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirTopicResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;

/**
 * AlterReplicaLogDirs, key 34, versions 1 and 2 (KIP-113): moves replicas of this node to other log directories. The response
 * leaves when the moves are accepted; DescribeLogDirs shows their progress. A replica that is not here gets
 * REPLICA_NOT_AVAILABLE, and is created in that directory if it comes later.
 */
public record AlterReplicaLogDirsApi(Bus bus, MetadataView metadata, Authorizer authorizer)
        implements KafkaApi<AlterReplicaLogDirsRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.ALTER_REPLICA_LOG_DIRS;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, AlterReplicaLogDirsRequestData request) {
        boolean mayAlter = authorizer.allows(context, AclOperation.ALTER, ResourceType.CLUSTER, Resource.CLUSTER_NAME);
        Map<String, AlterReplicaLogDirTopicResult> topics = new LinkedHashMap<>();
        ShardSplit<MoveLogs.Part, AlterReplicaLogDirPartitionResult> split = new ShardSplit<>(bus);
        for (AlterReplicaLogDir directory : request.dirs()) {
            for (AlterReplicaLogDirTopic topic : directory.topics()) {
                TopicImage known = metadata.image().topics().get(topic.name());
                AlterReplicaLogDirTopicResult results = topics.computeIfAbsent(
                        topic.name(), name -> new AlterReplicaLogDirTopicResult().setTopicName(name));
                for (int partition : topic.partitions()) {
                    var result = new AlterReplicaLogDirPartitionResult().setPartitionIndex(partition);
                    results.partitions().add(result);
                    if (!mayAlter) {
                        refuse(result, Errors.CLUSTER_AUTHORIZATION_FAILED);
                    } else if (known == null
                            || partition < 0
                            || partition >= known.partitions().size()) {
                        refuse(result, Errors.UNKNOWN_TOPIC_OR_PARTITION);
                    } else {
                        PartitionKey key = PartitionKey.of(known, partition);
                        split.add(key, new MoveLogs.Part(key, directory.path()), result);
                    }
                }
            }
        }
        return split.ask(
                        MoveLogs::new,
                        MoveLogs.Reply::results,
                        AlterReplicaLogDirsApi::refuse,
                        AlterReplicaLogDirsApi::refuse)
                .map(new AlterReplicaLogDirsResponseData().setResults(new ArrayList<>(topics.values())));
    }

    private static void refuse(AlterReplicaLogDirPartitionResult result, Errors error) {
        result.setErrorCode(error.code());
    }
}
