// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing;

import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.testing.Apis.Caller;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.jspecify.annotations.Nullable;

/** Handles the requests for metadata, topics and their settings. */
final class TopicHandlers {

    private static final int DEFAULT_PARTITIONS = 1;
    private static final byte SET_VALUE = 0;
    private static final byte DELETE_VALUE = 1;

    /** The advertised address of the broker. */
    record Address(String host, int port) {}

    private final MemoryTopics topics;
    private final GroupHandlers groups;
    private @Nullable Address address;

    TopicHandlers(MemoryTopics topics, GroupHandlers groups, Apis apis) {
        this.topics = topics;
        this.groups = groups;
        apis.add(ApiKeys.METADATA, 1, 12, this::metadata);
        apis.add(ApiKeys.DESCRIBE_CLUSTER, 0, 1, this::cluster);
        apis.add(ApiKeys.CREATE_TOPICS, 2, 7, this::create);
        apis.add(ApiKeys.CREATE_PARTITIONS, 0, 3, this::createPartitions);
        apis.add(ApiKeys.DELETE_TOPICS, 1, 5, this::delete);
        apis.add(ApiKeys.DESCRIBE_CONFIGS, 1, 4, this::configs);
        apis.add(ApiKeys.INCREMENTAL_ALTER_CONFIGS, 0, 1, this::alterConfigs);
    }

    void setAddress(Address address) {
        this.address = address;
    }

    private Address address() {
        return Objects.requireNonNull(address);
    }

    private MetadataResponseData metadata(Caller caller, MetadataRequestData request) {
        MetadataResponseData response =
                new MetadataResponseData().setClusterId(MemoryTopics.CLUSTER_ID).setControllerId(BrokerLock.NODE_ID);
        response.brokers()
                .add(new MetadataResponseBroker()
                        .setNodeId(BrokerLock.NODE_ID)
                        .setHost(address().host())
                        .setPort(address().port()));
        if (request.topics() == null) {
            topics.image().topics().values().forEach(topic -> response.topics().add(described(topic)));
            return response;
        }
        boolean creates = caller.version() < 4 || request.allowAutoTopicCreation();
        for (MetadataRequestTopic asked : request.topics()) {
            String name = asked.name() == null ? topics.image().topicNames().get(asked.topicId()) : asked.name();
            TopicImage known = name == null ? null : topics.find(name);
            Errors error = name == null ? Errors.UNKNOWN_TOPIC_ID : nameError(name);
            if (known == null && name != null && error == Errors.NONE) {
                if (creates) {
                    known = topics.put(name, DEFAULT_PARTITIONS, Map.of());
                } else {
                    error = Errors.UNKNOWN_TOPIC_OR_PARTITION;
                }
            }
            response.topics()
                    .add(
                            known == null
                                    ? new MetadataResponseTopic()
                                            .setName(name)
                                            .setTopicId(asked.topicId())
                                            .setErrorCode(error.code())
                                    : described(known));
        }
        return response;
    }

    private static Errors nameError(String name) {
        try {
            Topic.validate(name);
            return Errors.NONE;
        } catch (InvalidTopicException e) {
            return Errors.INVALID_TOPIC_EXCEPTION;
        }
    }

    private static MetadataResponseTopic described(TopicImage topic) {
        List<MetadataResponsePartition> partitions = new ArrayList<>();
        for (PartitionImage partition : topic.partitions()) {
            partitions.add(new MetadataResponsePartition()
                    .setPartitionIndex(partition.index())
                    .setLeaderId(BrokerLock.NODE_ID)
                    .setLeaderEpoch(0)
                    .setReplicaNodes(List.of(BrokerLock.NODE_ID))
                    .setIsrNodes(List.of(BrokerLock.NODE_ID)));
        }
        return new MetadataResponseTopic()
                .setName(topic.name())
                .setTopicId(topic.id())
                .setPartitions(partitions);
    }

    private DescribeClusterResponseData cluster(Caller caller, DescribeClusterRequestData request) {
        DescribeClusterResponseData response = new DescribeClusterResponseData()
                .setClusterId(MemoryTopics.CLUSTER_ID)
                .setControllerId(BrokerLock.NODE_ID);
        response.brokers()
                .add(new DescribeClusterBroker()
                        .setBrokerId(BrokerLock.NODE_ID)
                        .setHost(address().host())
                        .setPort(address().port()));
        return response;
    }

    private CreateTopicsResponseData create(Caller caller, CreateTopicsRequestData request) {
        CreateTopicsResponseData response = new CreateTopicsResponseData();
        for (CreatableTopic topic : request.topics()) {
            int partitions = topic.assignments().isEmpty()
                    ? topic.numPartitions()
                    : topic.assignments().size();
            Map<String, String> configs = new HashMap<>();
            topic.configs().forEach(config -> configs.put(config.name(), config.value()));
            Outcome outcome = check(topic, partitions, configs);
            CreatableTopicResult result = new CreatableTopicResult()
                    .setName(topic.name())
                    .setErrorCode(outcome.error().code())
                    .setErrorMessage(outcome.isOk() ? null : outcome.message());
            response.topics().add(result);
            if (outcome.isOk() && !request.validateOnly()) {
                TopicImage made = topics.put(topic.name(), partitions == -1 ? DEFAULT_PARTITIONS : partitions, configs);
                result.setTopicId(made.id())
                        .setNumPartitions(made.partitions().size())
                        .setReplicationFactor((short) 1);
            }
        }
        return response;
    }

    /** Accepts any replication factor, so that an application can create its topics as it does in production. */
    private Outcome check(CreatableTopic topic, int partitions, Map<String, String> configs) {
        Errors error = topics.find(topic.name()) != null
                ? Errors.TOPIC_ALREADY_EXISTS
                : partitions == 0 || partitions < -1 ? Errors.INVALID_PARTITIONS : nameError(topic.name());
        return error == Errors.NONE ? topics.check(topic.name(), configs) : Outcome.refused(error, error.message());
    }

    private IncrementalAlterConfigsResponseData alterConfigs(
            Caller caller, IncrementalAlterConfigsRequestData request) {
        IncrementalAlterConfigsResponseData response = new IncrementalAlterConfigsResponseData();
        for (AlterConfigsResource resource : request.resources()) {
            Outcome outcome = alter(resource, request.validateOnly());
            response.responses()
                    .add(new AlterConfigsResourceResponse()
                            .setResourceType(resource.resourceType())
                            .setResourceName(resource.resourceName())
                            .setErrorCode(outcome.error().code())
                            .setErrorMessage(outcome.isOk() ? null : outcome.message()));
        }
        return response;
    }

    private Outcome alter(AlterConfigsResource resource, boolean isDryRun) {
        if (resource.resourceType() != ConfigResource.Type.TOPIC.id()) {
            return Outcome.refused(Errors.INVALID_REQUEST, "the in-memory broker changes only the settings of topics");
        }
        TopicImage topic = topics.find(resource.resourceName());
        if (topic == null) {
            return Outcome.refused(Errors.UNKNOWN_TOPIC_OR_PARTITION, "there is no topic " + resource.resourceName());
        }
        Map<String, String> configs = new HashMap<>(topic.configs());
        for (AlterableConfig change : resource.configs()) {
            if (change.configOperation() == DELETE_VALUE) {
                configs.remove(change.name());
            } else if (change.configOperation() == SET_VALUE && change.value() != null) {
                configs.put(change.name(), change.value());
            } else {
                return Outcome.refused(Errors.INVALID_REQUEST, "the in-memory broker can only set or delete a value");
            }
        }
        Outcome outcome = topics.check(topic.name(), configs);
        if (outcome.isOk() && !isDryRun) {
            topics.put(topic.name(), topic.partitions().size(), configs);
        }
        return outcome;
    }

    private CreatePartitionsResponseData createPartitions(Caller caller, CreatePartitionsRequestData request) {
        CreatePartitionsResponseData response = new CreatePartitionsResponseData();
        request.topics().forEach(asked -> {
            TopicImage topic = topics.find(asked.name());
            Errors error = topic == null
                    ? Errors.UNKNOWN_TOPIC_OR_PARTITION
                    : asked.count() <= topic.partitions().size() ? Errors.INVALID_PARTITIONS : Errors.NONE;
            if (topic != null && error == Errors.NONE && !request.validateOnly()) {
                topics.put(topic.name(), asked.count(), topic.configs());
            }
            response.results()
                    .add(new CreatePartitionsTopicResult().setName(asked.name()).setErrorCode(error.code()));
        });
        return response;
    }

    private DeleteTopicsResponseData delete(Caller caller, DeleteTopicsRequestData request) {
        DeleteTopicsResponseData response = new DeleteTopicsResponseData();
        for (String name : request.topicNames()) {
            TopicImage topic = topics.find(name);
            if (topic != null) {
                topics.delete(topic);
                groups.drop(Map.<Uuid, String>of(topic.id(), name));
            }
            Errors error = topic == null ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.NONE;
            response.responses().add(new DeletableTopicResult().setName(name).setErrorCode(error.code()));
        }
        return response;
    }

    private DescribeConfigsResponseData configs(Caller caller, DescribeConfigsRequestData request) {
        DescribeConfigsResponseData response = new DescribeConfigsResponseData();
        request.resources().forEach(asked -> {
            boolean isTopic = asked.resourceType() == ConfigResource.Type.TOPIC.id();
            TopicImage topic = isTopic ? topics.find(asked.resourceName()) : null;
            Errors error = isTopic && topic == null ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.NONE;
            DescribeConfigsResult result = new DescribeConfigsResult()
                    .setResourceType(asked.resourceType())
                    .setResourceName(asked.resourceName())
                    .setErrorCode(error.code());
            response.results().add(result);
            if (topic != null) {
                MemorySettings.effective(topic.configs()).forEach((name, value) -> result.configs()
                        .add(new DescribeConfigsResourceResult()
                                .setName(name)
                                .setValue(value)
                                .setConfigSource((topic.configs().containsKey(name)
                                                ? ConfigSource.TOPIC_CONFIG
                                                : ConfigSource.DEFAULT_CONFIG)
                                        .id())));
            }
        });
        return response;
    }
}
