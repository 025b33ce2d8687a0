// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.topic;

import io.tailrace.broker.api.Answer;
import io.tailrace.broker.api.Permissions;
import io.tailrace.broker.api.Reachable;
import io.tailrace.broker.controller.ControllerClient;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerReply.CreatedTopic;
import io.tailrace.cluster.metadata.ControllerReply.TopicsCreated;
import io.tailrace.cluster.metadata.ControllerRequest.CreateTopics;
import io.tailrace.cluster.metadata.ControllerRequest.NewTopic;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.SystemTopics;
import io.tailrace.cluster.metadata.TopicImage;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Metadata (key 3, versions 0-13): nodes, topics, partitions and their leaders.
 *
 * <p><b>Which topics.</b> Null means all and an empty list none; v0 has no null, so there an empty list means all. A
 * repeated topic is described once. From v12 a request may name topics by id (KIP-516). "All" omits topics that the
 * client may not describe. Naming such a topic gives TOPIC_AUTHORIZATION_FAILED, whether or not it exists.
 *
 * <p><b>Auto-creation.</b> A missing topic is created if {@code auto.create.topics.enable} and the request (v4+) allow
 * it, up to {@value #MAX_AUTO_CREATED} per request. A client without the permission gets TOPIC_AUTHORIZATION_FAILED at
 * once. The response waits for the new topic and names its leaders; Kafka returns an error instead, which clients
 * retry. Internal topics are created when a coordinator is needed, not by this request.
 *
 * <p><b>Partitions</b> are always listed without gaps. One with an unreachable leader is listed with an error. Version
 * 5 adds offline replicas, 7 leader epochs (KIP-320), 8 authorized operations (KIP-430); those of the cluster exist
 * only in v8-10.
 *
 * @param autoCreate {@code auto.create.topics.enable}
 */
public record MetadataApi(MetadataView metadata, ControllerClient controller, Authorizer authorizer, boolean autoCreate)
        implements KafkaApi<MetadataRequestData> {

    /**
     * How long the creation of a topic may keep a Metadata request waiting; well below any client's request timeout.
     */
    private static final long CREATION_TIMEOUT_MS = 5000;

    /**
     * The maximum number of topics that one request auto-creates, so that the controller is not blocked for long.
     * Clients retry for the rest.
     */
    private static final int MAX_AUTO_CREATED = 1000;

    /** The estimated heap sizes of one partition and of one topic while the response is built. */
    private static final long PARTITION_BYTES = 200;

    private static final long TOPIC_BYTES = 160;

    @Override
    public ApiKeys key() {
        return ApiKeys.METADATA;
    }

    @Override
    public long answerBytes(RequestContext context, MetadataRequestData request) {
        ClusterImage image = metadata.image();
        if (asksForAll(request, context.apiVersion())) {
            return bytesOfAll(image);
        }
        long bytes = 0;
        for (MetadataRequestTopic topic : request.topics()) {
            TopicImage known = topic.name() == null ? null : image.topics().get(topic.name());
            bytes += TOPIC_BYTES
                    + (known == null ? 0 : PARTITION_BYTES * known.partitions().size());
        }
        return Math.min(
                bytes, bytesOfAll(image) + TOPIC_BYTES * request.topics().size());
    }

    private static long bytesOfAll(ClusterImage image) {
        long bytes = 0;
        for (TopicImage topic : image.topics().values()) {
            bytes += TOPIC_BYTES + PARTITION_BYTES * topic.partitions().size();
        }
        return bytes;
    }

    @Override
    public Future<MetadataResponseData> handle(RequestContext context, MetadataRequestData request) {
        Permissions sender = new Permissions(authorizer, context);
        if (!wellFormed(request, context.apiVersion())) {
            return Future.succeededFuture(invalid(request, context.apiVersion()));
        }
        Map<String, Errors> errors = new HashMap<>();
        Set<String> missing = creatable(request, context.apiVersion(), sender, errors);
        if (missing.isEmpty()) {
            return Future.succeededFuture(answer(request, context, sender, errors));
        }
        return create(missing).map(failed -> {
            errors.putAll(failed);
            return answer(request, context, sender, errors);
        });
    }

    /** Ids are for v12 and later, although v10 and v11 have a field for them. Each topic needs a name or an id. */
    private static boolean wellFormed(MetadataRequestData request, short version) {
        return request.topics() == null
                || request.topics().stream()
                        .allMatch(topic -> version >= 12
                                ? topic.name() != null || !topic.topicId().equals(Uuid.ZERO_UUID)
                                : topic.name() != null && topic.topicId().equals(Uuid.ZERO_UUID));
    }

    private static MetadataResponseData invalid(MetadataRequestData request, short version) {
        MetadataResponseData response = new MetadataResponseData().setErrorCode(Errors.INVALID_REQUEST.code());
        for (MetadataRequestTopic topic : request.topics()) {
            String name = topic.name() == null && version < 12 ? "" : topic.name();
            response.topics().add(failed(name, topic.topicId(), Errors.INVALID_REQUEST));
        }
        return response;
    }

    private static boolean asksForAll(MetadataRequestData request, short version) {
        return request.topics() == null || (version == 0 && request.topics().isEmpty());
    }

    /** Returns the topics to auto-create. Adds those that the client is not authorized to create to {@code refused}. */
    private Set<String> creatable(
            MetadataRequestData request, short version, Permissions sender, Map<String, Errors> refused) {
        boolean wanted = autoCreate && (version < 4 || request.allowAutoTopicCreation());
        if (!wanted || asksForAll(request, version)) {
            return Set.of();
        }
        ClusterImage image = metadata.image();
        boolean mayCreateAll = sender.hasOnCluster(AclOperation.CREATE);
        Set<String> names = new LinkedHashSet<>();
        for (MetadataRequestTopic topic : request.topics()) {
            String name = topic.name();
            if (name == null
                    || !topic.topicId().equals(Uuid.ZERO_UUID)
                    || image.topics().containsKey(name)
                    || nameError(name) != Errors.NONE
                    || !sender.seesTopic(name)) {
                continue;
            }
            if (!mayCreateAll && !sender.onTopic(AclOperation.CREATE, name)) {
                refused.put(name, Errors.TOPIC_AUTHORIZATION_FAILED);
            } else if (names.size() < MAX_AUTO_CREATED
                    && !Topic.isInternal(name)
                    && !name.equals(SystemTopics.REVOCATIONS)) {
                names.add(name);
            }
        }
        return names;
    }

    /** Creates topics with the cluster's defaults. Completes with the errors of those that failed. */
    private Future<Map<String, Errors>> create(Set<String> names) {
        List<NewTopic> topics = names.stream()
                .map(name -> new NewTopic(name, -1, -1, new TreeMap<>(), Map.of()))
                .toList();
        return controller
                .submit(new CreateTopics(topics, false), CREATION_TIMEOUT_MS)
                .map(MetadataApi::creationErrors);
    }

    private static Map<String, Errors> creationErrors(ControllerReply reply) {
        return Answer.of(
                reply,
                TopicsCreated.class,
                created -> {
                    Map<String, Errors> errors = new HashMap<>();
                    for (CreatedTopic topic : created.topics()) {
                        if (!topic.outcome().isOk()) {
                            errors.put(topic.name(), topic.outcome().error());
                        }
                    }
                    return errors;
                },
                // The topics stay unknown, so the client retries, which triggers the creation again.
                refused -> Map.of());
    }

    private MetadataResponseData answer(
            MetadataRequestData request, RequestContext context, Permissions sender, Map<String, Errors> creation) {
        Reachable reachable = new Reachable(metadata.image(), context);
        MetadataResponseData response = new MetadataResponseData()
                .setClusterId(reachable.image().clusterId())
                .setControllerId(reachable.controllerId());
        for (Reachable.Node node : reachable.nodes(false)) {
            response.brokers()
                    .add(new MetadataResponseBroker()
                            .setNodeId(node.id())
                            .setHost(node.host())
                            .setPort(node.port())
                            .setRack(node.rack().orElse(null)));
        }
        boolean operations = context.apiVersion() >= 8 && request.includeTopicAuthorizedOperations();
        if (asksForAll(request, context.apiVersion())) {
            for (String name : new TreeSet<>(reachable.image().topics().keySet())) {
                if (sender.seesTopic(name)) {
                    response.topics().add(described(reachable, name, sender, operations));
                }
            }
        } else {
            Set<Object> distinct = new HashSet<>();
            for (MetadataRequestTopic topic : request.topics()) {
                if (distinct.add(topic.topicId().equals(Uuid.ZERO_UUID) ? topic.name() : topic.topicId())) {
                    response.topics().add(topic(topic, reachable, sender, operations, creation));
                }
            }
        }
        if (context.apiVersion() >= 8 && context.apiVersion() <= 10 && request.includeClusterAuthorizedOperations()) {
            boolean describes = sender.hasOnCluster(AclOperation.DESCRIBE);
            response.setClusterAuthorizedOperations(describes ? sender.clusterOperations() : 0);
        }
        return response;
    }

    private static MetadataResponseTopic topic(
            MetadataRequestTopic asked,
            Reachable reachable,
            Permissions sender,
            boolean operations,
            Map<String, Errors> creation) {
        if (!asked.topicId().equals(Uuid.ZERO_UUID)) {
            String name = reachable.image().topicNames().get(asked.topicId());
            if (name == null) {
                return failed(null, asked.topicId(), Errors.UNKNOWN_TOPIC_ID);
            }
            return sender.onTopic(AclOperation.DESCRIBE, name)
                    ? described(reachable, name, sender, operations)
                    : failed(null, asked.topicId(), Errors.TOPIC_AUTHORIZATION_FAILED);
        }
        String name = asked.name();
        if (!sender.onTopic(AclOperation.DESCRIBE, name)) {
            return failed(name, Uuid.ZERO_UUID, Errors.TOPIC_AUTHORIZATION_FAILED);
        }
        if (reachable.image().topics().containsKey(name)) {
            return described(reachable, name, sender, operations);
        }
        Errors invalidName = nameError(name);
        Errors error = invalidName != Errors.NONE
                ? invalidName
                : creation.getOrDefault(name, Errors.UNKNOWN_TOPIC_OR_PARTITION);
        // Another request created it, and this node's image does not have it yet.
        Errors reported = error == Errors.TOPIC_ALREADY_EXISTS ? Errors.LEADER_NOT_AVAILABLE : error;
        MetadataResponseTopic missing = failed(name, Uuid.ZERO_UUID, reported);
        return operations ? missing.setTopicAuthorizedOperations(sender.topicOperations(name)) : missing;
    }

    private static MetadataResponseTopic described(
            Reachable reachable, String name, Permissions sender, boolean operations) {
        TopicImage topic = reachable.image().topic(name).orElseThrow();
        MetadataResponseTopic described =
                new MetadataResponseTopic().setName(name).setTopicId(topic.id()).setIsInternal(Topic.isInternal(name));
        for (PartitionImage partition : topic.partitions()) {
            described.partitions().add(partition(reachable, partition));
        }
        if (operations) {
            described.setTopicAuthorizedOperations(sender.topicOperations(name));
        }
        return described;
    }

    private static MetadataResponsePartition partition(Reachable reachable, PartitionImage partition) {
        Errors error = reachable.leaderError(partition);
        // LISTENER_NOT_FOUND came with v6; older clients understand only that there is no leader for them.
        boolean knowsError =
                error != Errors.LISTENER_NOT_FOUND || reachable.context().apiVersion() >= 6;
        return new MetadataResponsePartition()
                .setErrorCode((knowsError ? error : Errors.LEADER_NOT_AVAILABLE).code())
                .setPartitionIndex(partition.index())
                .setLeaderId(error == Errors.NONE ? partition.leader() : PartitionImage.NO_LEADER)
                .setLeaderEpoch(partition.leaderEpoch())
                .setReplicaNodes(partition.replicas())
                .setIsrNodes(partition.isr())
                .setOfflineReplicas(reachable.offline(partition));
    }

    private static MetadataResponseTopic failed(@Nullable String name, Uuid id, Errors error) {
        return new MetadataResponseTopic()
                .setName(name)
                .setTopicId(id)
                .setErrorCode(error.code())
                .setIsInternal(name != null && Topic.isInternal(name));
    }

    private static Errors nameError(String name) {
        try {
            Topic.validate(name);
            return Errors.NONE;
        } catch (InvalidTopicException e) {
            return Errors.INVALID_TOPIC_EXCEPTION;
        }
    }
}
