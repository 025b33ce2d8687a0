// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.streams;

import io.tailrace.broker.api.Permissions;
import io.tailrace.broker.api.group.GroupFeature;
import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.group.MemberConnections;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.group.streams.StreamsGroupSettings;
import io.tailrace.cluster.group.streams.StreamsHeartbeatAnswer;
import io.tailrace.cluster.group.streams.StreamsStatus;
import io.tailrace.cluster.group.streams.StreamsTopologies;
import io.tailrace.cluster.group.streams.Topology;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Future;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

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
        StreamsGroupSettings.Warmup warmup)
        implements KafkaApi<StreamsGroupHeartbeatRequestData> {

    /** The heartbeat interval after a member's topics were created, so that it gets its tasks soon. */
    private static final int SHORT_INTERVAL_MS = 100;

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
        connections.asks(context.connectionId());
        return groups.ask(context, request.groupId(), request)
                .compose(reply -> reply.map(
                        StreamsHeartbeatAnswer.class,
                        answer -> complete(context, request.groupId(), answer),
                        error -> Future.succeededFuture(refused(error))));
    }

    /** Adds the warm-up settings to the coordinator's response, and creates the missing topics. */
    private Future<StreamsGroupHeartbeatResponseData> complete(
            RequestContext context, String groupId, StreamsHeartbeatAnswer answer) {
        StreamsGroupHeartbeatResponseData response = answer.response();
        if (context.apiVersion() == 0) {
            response.setAcceptableRecoveryLagLegacy((int) Math.min(Integer.MAX_VALUE, warmup.acceptableLag()))
                    .setTopologyDescriptionRequired(false);
        }
        if (response.errorCode() != Errors.NONE.code()) {
            return Future.succeededFuture(response);
        }
        response.setAcceptableRecoveryLag(warmup.acceptableLag()).setTaskOffsetIntervalMs(warmup.offsetIntervalMs());
        if (response.memberEpoch() >= 0) {
            connections.heard(context.connectionId(), groupId, response.memberId());
        }
        if (answer.missingTopics().isEmpty()) {
            return Future.succeededFuture(response);
        }
        return topics.create(context, answer.missingTopics()).map(problem -> {
            if (problem.isEmpty()) {
                return response.setHeartbeatIntervalMs(Math.min(SHORT_INTERVAL_MS, response.heartbeatIntervalMs()));
            }
            response.status().stream()
                    .filter(status -> status.statusCode() == StreamsStatus.Code.MISSING_INTERNAL_TOPICS.number())
                    .forEach(status -> status.setStatusDetail(status.statusDetail() + ' ' + problem));
            return response;
        });
    }

    private static StreamsGroupHeartbeatResponseData refused(Errors error) {
        return new StreamsGroupHeartbeatResponseData()
                .setErrorCode(error.code())
                .setErrorMessage(error.message());
    }
}
