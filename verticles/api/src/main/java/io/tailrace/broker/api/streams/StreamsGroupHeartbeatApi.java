// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.streams;

import io.tailrace.broker.api.Permissions;
import io.tailrace.broker.api.group.GroupFeature;
import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.group.MemberConnections;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.group.streams.MemberTraits;
import io.tailrace.cluster.group.streams.StreamsRequest.Beaten;
import io.tailrace.cluster.group.streams.StreamsRequest.EndpointTasks;
import io.tailrace.cluster.group.streams.StreamsRequest.Heartbeat;
import io.tailrace.cluster.group.streams.StreamsRules;
import io.tailrace.cluster.group.streams.StreamsStatus;
import io.tailrace.cluster.group.streams.TaskId;
import io.tailrace.cluster.group.streams.TaskLists;
import io.tailrace.cluster.group.streams.TaskOffsets;
import io.tailrace.cluster.group.streams.TaskRole;
import io.tailrace.cluster.group.streams.Topology;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.KeyValue;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData.Endpoint;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData.EndpointToPartitions;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData.Status;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData.TaskIds;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData.TopicPartition;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * StreamsGroupHeartbeat, key 88, versions 0 and 1 (KIP-1071).
 *
 * <p>A Kafka Streams thread uses this request to join with its topology, report its tasks and leave. Missing internal topics are
 * created before the response, if the member may create them. A member that may not describe all topics of the topology gets
 * TOPIC_AUTHORIZATION_FAILED. While {@code streams.version} is 0, because a node does not know this protocol, all requests get
 * UNSUPPORTED_VERSION.
 */
public record StreamsGroupHeartbeatApi(
        GroupCoordinators groups,
        MemberConnections connections,
        StreamsTopics topics,
        MetadataView metadata,
        Authorizer authorizer,
        StreamsRules.Warmup warmup)
        implements KafkaApi<StreamsGroupHeartbeatRequestData> {

    /** The heartbeat interval after a member's topics were created, so that it gets its tasks soon. */
    private static final int SOON_MS = 100;

    @Override
    public ApiKeys key() {
        return ApiKeys.STREAMS_GROUP_HEARTBEAT;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, StreamsGroupHeartbeatRequestData request) {
        if (GroupFeature.STREAMS.isOff(metadata)) {
            return Future.succeededFuture(
                    refused(Errors.UNSUPPORTED_VERSION).setErrorMessage(GroupFeature.STREAMS.message()));
        }
        Permissions sender = new Permissions(authorizer, context);
        if (!sender.onGroup(AclOperation.READ, request.groupId())) {
            return Future.succeededFuture(refused(Errors.GROUP_AUTHORIZATION_FAILED));
        }
        Topology topology = StreamsTopologies.read(request.topology());
        if (topology != null
                && !topology.topics().stream().allMatch(topic -> sender.onTopic(AclOperation.DESCRIBE, topic))) {
            return Future.succeededFuture(refused(Errors.TOPIC_AUTHORIZATION_FAILED));
        }
        Optional<Map<TaskId, TaskRole>> owned = owned(request);
        if (owned.isEmpty() && !namesNoTasks(request)) {
            return Future.succeededFuture(refused(Errors.INVALID_REQUEST)
                    .setErrorMessage("ActiveTasks, StandbyTasks and WarmupTasks are sent together or not at all, and"
                            + " name a task once."));
        }
        connections.asks(context.connectionId());
        return groups.ask(heartbeat(context, request, topology, owned.orElse(null)))
                .compose(reply -> reply.map(
                        Beaten.class,
                        beaten -> answer(context, request.groupId(), beaten)
                                .map(response -> context.apiVersion() == 0
                                        ? response.setAcceptableRecoveryLagLegacy(
                                                (int) Math.min(Integer.MAX_VALUE, warmup.acceptableLag()))
                                        : response.setTopologyDescriptionRequired(beaten.wantsDescription())),
                        error -> Future.succeededFuture(refused(error))));
    }

    private static Heartbeat heartbeat(
            RequestContext context,
            StreamsGroupHeartbeatRequestData request,
            @Nullable Topology topology,
            @Nullable Map<TaskId, TaskRole> owned) {
        StreamsGroupHeartbeatRequestData.Endpoint endpoint = request.userEndpoint();
        return new Heartbeat(
                request.groupId(),
                request.memberId(),
                request.memberEpoch(),
                request.endpointInformationEpoch(),
                request.instanceId(),
                request.rackId(),
                context.clientId(),
                context.remote().getAddress().toString(),
                request.rebalanceTimeoutMs(),
                topology,
                owned,
                request.processId(),
                endpoint == null ? null : new MemberTraits.Endpoint(endpoint.host(), endpoint.port()),
                tags(request.clientTags()),
                offsets(request),
                request.shutdownApplication());
    }

    /** Members report both halves when they join, and then what has changed. */
    private static @Nullable TaskOffsets offsets(StreamsGroupHeartbeatRequestData request) {
        return request.taskOffsets() == null && request.taskEndOffsets() == null
                ? null
                : new TaskOffsets(offsets(request.taskOffsets()), offsets(request.taskEndOffsets()));
    }

    private static Map<TaskId, Long> offsets(@Nullable List<StreamsGroupHeartbeatRequestData.TaskOffset> reported) {
        Map<TaskId, Long> offsets = new HashMap<>();
        if (reported != null) {
            reported.forEach(task -> offsets.put(new TaskId(task.subtopologyId(), task.partition()), task.offset()));
        }
        return offsets;
    }

    private static @Nullable Map<String, String> tags(@Nullable List<KeyValue> tags) {
        if (tags == null) {
            return null;
        }
        Map<String, String> byKey = new HashMap<>();
        tags.forEach(tag -> byKey.put(tag.key(), tag.value()));
        return byKey;
    }

    private static boolean namesNoTasks(StreamsGroupHeartbeatRequestData request) {
        return request.activeTasks() == null && request.standbyTasks() == null && request.warmupTasks() == null;
    }

    /** Empty if a list is missing, or a task is there twice. */
    private static Optional<Map<TaskId, TaskRole>> owned(StreamsGroupHeartbeatRequestData request) {
        Map<TaskId, TaskRole> owned = new TreeMap<>();
        boolean whole = add(request.activeTasks(), TaskRole.ACTIVE, owned)
                && add(request.standbyTasks(), TaskRole.STANDBY, owned)
                && add(request.warmupTasks(), TaskRole.WARMUP, owned);
        return whole ? Optional.of(owned) : Optional.empty();
    }

    private static boolean add(
            @Nullable List<StreamsGroupHeartbeatRequestData.TaskIds> lists, TaskRole role, Map<TaskId, TaskRole> into) {
        if (lists == null) {
            return false;
        }
        return lists.stream().allMatch(list -> list.partitions().stream()
                .allMatch(partition -> into.put(new TaskId(list.subtopologyId(), partition), role) == null));
    }

    private Future<StreamsGroupHeartbeatResponseData> answer(RequestContext context, String groupId, Beaten beaten) {
        if (beaten.error() != Errors.NONE) {
            return Future.succeededFuture(refused(beaten.error()).setErrorMessage(beaten.message()));
        }
        if (beaten.memberEpoch() >= 0) {
            connections.heard(context.connectionId(), groupId, beaten.memberId());
        }
        if (beaten.missing().isEmpty()) {
            return Future.succeededFuture(response(beaten));
        }
        return topics.create(context, beaten.missing()).map(problem -> {
            StreamsGroupHeartbeatResponseData response = response(beaten);
            if (problem.isEmpty()) {
                return response.setHeartbeatIntervalMs(Math.min(SOON_MS, beaten.heartbeatIntervalMs()));
            }
            response.status().stream()
                    .filter(status -> status.statusCode() == StreamsStatus.Code.MISSING_INTERNAL_TOPICS.number())
                    .forEach(status -> status.setStatusDetail(status.statusDetail() + ' ' + problem));
            return response;
        });
    }

    private StreamsGroupHeartbeatResponseData response(Beaten beaten) {
        List<Status> statuses = new ArrayList<>();
        beaten.statuses()
                .forEach(status -> statuses.add(
                        new Status().setStatusCode(status.code().number()).setStatusDetail(status.detail())));
        StreamsGroupHeartbeatResponseData response = new StreamsGroupHeartbeatResponseData()
                .setMemberId(beaten.memberId())
                .setMemberEpoch(beaten.memberEpoch())
                .setHeartbeatIntervalMs(beaten.heartbeatIntervalMs())
                .setAcceptableRecoveryLag(warmup.acceptableLag())
                .setTaskOffsetIntervalMs(warmup.offsetIntervalMs())
                .setStatus(statuses)
                .setEndpointInformationEpoch(beaten.endpointEpoch())
                .setPartitionsByUserEndpoint(endpoints(beaten.endpoints()));
        NavigableMap<TaskId, TaskRole> tasks = beaten.assignment();
        return tasks == null
                ? response
                : response.setActiveTasks(tasks(tasks, TaskRole.ACTIVE))
                        .setStandbyTasks(tasks(tasks, TaskRole.STANDBY))
                        .setWarmupTasks(tasks(tasks, TaskRole.WARMUP));
    }

    private static List<TaskIds> tasks(Map<TaskId, TaskRole> tasks, TaskRole role) {
        List<TaskIds> ids = new ArrayList<>();
        TaskLists.partitions(tasks, role)
                .forEach((subtopology, partitions) ->
                        ids.add(new TaskIds().setSubtopologyId(subtopology).setPartitions(partitions)));
        return ids;
    }

    private static @Nullable List<EndpointToPartitions> endpoints(@Nullable List<EndpointTasks> endpoints) {
        return endpoints == null
                ? null
                : endpoints.stream()
                        .map(tasks -> new EndpointToPartitions()
                                .setUserEndpoint(new Endpoint()
                                        .setHost(tasks.endpoint().host())
                                        .setPort(tasks.endpoint().port()))
                                .setActivePartitions(partitions(tasks.active()))
                                .setStandbyPartitions(partitions(tasks.standby())))
                        .toList();
    }

    private static List<TopicPartition> partitions(NavigableMap<String, List<Integer>> topics) {
        return topics.entrySet().stream()
                .map(topic -> new TopicPartition().setTopic(topic.getKey()).setPartitions(topic.getValue()))
                .toList();
    }

    private static StreamsGroupHeartbeatResponseData refused(Errors error) {
        return new StreamsGroupHeartbeatResponseData()
                .setErrorCode(error.code())
                .setErrorMessage(error.message());
    }
}
