// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.streams;

import io.tailrace.broker.api.Permissions;
import io.tailrace.broker.api.group.GroupFeature;
import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Future;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateRequestData;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * StreamsGroupTopologyDescriptionUpdate, key 93, version 0 (KIP-1331): a member sends it when the response to its
 * heartbeat asked for it. The coordinator keeps the description in memory; a new coordinator requests it again.
 */
public record StreamsGroupTopologyDescriptionUpdateApi(
        GroupCoordinators groups, MetadataView metadata, Authorizer authorizer)
        implements KafkaApi<StreamsGroupTopologyDescriptionUpdateRequestData> {

    @Override
    public ApiKeys key() {
        return ApiKeys.STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE;
    }

    @Override
    public Future<StreamsGroupTopologyDescriptionUpdateResponseData> handle(
            RequestContext context, StreamsGroupTopologyDescriptionUpdateRequestData request) {
        if (GroupFeature.STREAMS.isOff(metadata)) {
            return Future.succeededFuture(response(Errors.UNSUPPORTED_VERSION, GroupFeature.STREAMS.message()));
        }
        if (!new Permissions(authorizer, context).onGroup(AclOperation.READ, request.groupId())) {
            return Future.succeededFuture(response(Errors.GROUP_AUTHORIZATION_FAILED, null));
        }
        return groups.ask(context, request.groupId(), request)
                .map(reply -> reply.response(
                        StreamsGroupTopologyDescriptionUpdateResponseData.class, error -> response(error, null)));
    }

    private static StreamsGroupTopologyDescriptionUpdateResponseData response(Errors error, @Nullable String message) {
        return new StreamsGroupTopologyDescriptionUpdateResponseData()
                .setErrorCode(error.code())
                .setErrorMessage(message == null ? error.message() : message);
    }
}
