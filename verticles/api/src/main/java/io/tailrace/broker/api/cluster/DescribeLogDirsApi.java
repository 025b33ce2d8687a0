// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.cluster;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.bus.DescribePartitions;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.TopicImage;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;

/**
 * DescribeLogDirs, key 35, versions 1 to 5 (KIP-113, KIP-827): the log directories of this node, how full they are, and the partitions in them.
 * Topics that do not exist are left out. A partition that moves to another directory is in both, in the new one as a future replica.
 */
public record DescribeLogDirsApi(Bus bus, MetadataView metadata, int nodeId, Authorizer authorizer)
        implements KafkaApi<DescribeLogDirsRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.DESCRIBE_LOG_DIRS;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, DescribeLogDirsRequestData request) {
        if (!authorizer.allows(context, AclOperation.DESCRIBE, ResourceType.CLUSTER, Resource.CLUSTER_NAME)) {
            return Future.succeededFuture(
                    new DescribeLogDirsResponseData().setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code()));
        }
        Wanted wanted = Wanted.of(request);
        return Future.all(bus.askAll(new DescribePartitions())).map(all -> response(all.list(), wanted));
    }

    private DescribeLogDirsResponseData response(List<DescribePartitions.Reply> shards, Wanted wanted) {
        Map<String, DescribeLogDirsResult> directories = new LinkedHashMap<>();
        Map<List<String>, DescribeLogDirsTopic> topics = new HashMap<>();
        Set<PartitionKey> listed = new HashSet<>();
        for (DescribePartitions.Reply shard : shards) {
            for (DescribePartitions.Directory directory : shard.directories()) {
                directories.computeIfAbsent(directory.path(), path -> new DescribeLogDirsResult()
                        .setLogDir(path)
                        .setErrorCode(directory.error().code())
                        .setTotalBytes(directory.totalBytes())
                        .setUsableBytes(directory.usableBytes()));
            }
            for (DescribePartitions.Partition partition : shard.partitions()) {
                DescribeLogDirsResult directory = directories.get(partition.directory());
                listed.add(partition.key());
                if (directory != null
                        && wanted.has(partition.topic(), partition.key().partition())) {
                    topic(topics, directory, partition.topic())
                            .partitions()
                            .add(new DescribeLogDirsPartition()
                                    .setPartitionIndex(partition.key().partition())
                                    .setPartitionSize(partition.bytes())
                                    .setOffsetLag(Math.max(0, partition.highWatermark() - partition.logEndOffset())));
                }
            }
        }
        shards.forEach(shard -> addFutures(shard, directories, topics, wanted));
        directories.values().stream()
                .filter(directory -> directory.errorCode() == Errors.NONE.code())
                .findFirst()
                .ifPresent(directory -> addUnused(directory, topics, listed, wanted));
        return new DescribeLogDirsResponseData().setResults(new ArrayList<>(directories.values()));
    }

    private static void addFutures(
            DescribePartitions.Reply shard,
            Map<String, DescribeLogDirsResult> directories,
            Map<List<String>, DescribeLogDirsTopic> topics,
            Wanted wanted) {
        for (DescribePartitions.Future future : shard.futures()) {
            DescribeLogDirsResult directory = directories.get(future.directory());
            if (directory != null
                    && wanted.has(future.key().topic(), future.key().partition())) {
                topic(topics, directory, future.key().topic())
                        .partitions()
                        .add(new DescribeLogDirsPartition()
                                .setPartitionIndex(future.key().partition())
                                .setPartitionSize(future.bytes())
                                .setOffsetLag(future.offsetLag())
                                .setIsFutureKey(true));
            }
        }
    }

    /** A partition has no log before its first use. It is listed as empty, in the first directory. */
    private void addUnused(
            DescribeLogDirsResult directory,
            Map<List<String>, DescribeLogDirsTopic> topics,
            Set<PartitionKey> listed,
            Wanted wanted) {
        for (TopicImage topic : metadata.image().topics().values()) {
            for (int index = 0; index < topic.partitions().size(); index++) {
                if (wanted.has(topic.name(), index)
                        && topic.partitions().get(index).replicas().contains(nodeId)
                        && !listed.contains(PartitionKey.of(topic, index))) {
                    topic(topics, directory, topic.name())
                            .partitions()
                            .add(new DescribeLogDirsPartition().setPartitionIndex(index));
                }
            }
        }
    }

    private static DescribeLogDirsTopic topic(
            Map<List<String>, DescribeLogDirsTopic> topics, DescribeLogDirsResult directory, String name) {
        return topics.computeIfAbsent(List.of(directory.logDir(), name), at -> {
            DescribeLogDirsTopic topic = new DescribeLogDirsTopic().setName(name);
            directory.topics().add(topic);
            return topic;
        });
    }

    /** @param topics partitions by topic; empty for all */
    private record Wanted(Optional<Map<String, List<Integer>>> topics) {

        static Wanted of(DescribeLogDirsRequestData request) {
            if (request.topics() == null) {
                return new Wanted(Optional.empty());
            }
            Map<String, List<Integer>> named = new HashMap<>();
            request.topics().forEach(topic -> named.put(topic.topic(), topic.partitions()));
            return new Wanted(Optional.of(named));
        }

        boolean has(String topic, int partition) {
            return topics.isEmpty()
                    || topics.get().getOrDefault(topic, List.of()).contains(partition);
        }
    }
}
