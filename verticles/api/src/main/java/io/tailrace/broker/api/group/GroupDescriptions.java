// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.group;

import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.group.AdminRequest;
import io.tailrace.cluster.group.KafkaResponse;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.resource.ResourceType;

/**
 * The steps that all APIs for describing groups share. It checks authorization, asks each coordinator, orders the
 * descriptions, and adds the authorized operations.
 */
public record GroupDescriptions(GroupCoordinators groups, Authorizer authorizer) {

    private static final List<AclOperation> ON_GROUP = List.of(
            AclOperation.READ,
            AclOperation.DESCRIBE,
            AclOperation.DELETE,
            AclOperation.DESCRIBE_CONFIGS,
            AclOperation.ALTER_CONFIGS);

    /**
     * The accessors of a {@code DescribedGroup}, for which Kafka generates an unrelated class in each API.
     *
     * @param topics returns the topics that a description names
     * @param refused makes the description for a group id and an error
     */
    public record Format<D>(
            GroupType type,
            Class<D> description,
            ToIntFunction<D> errorCode,
            Function<D, Stream<String>> topics,
            BiFunction<D, Integer, D> withOperations,
            BiFunction<String, Errors, D> refused) {}

    /**
     * Describes consumer, streams or share groups. A group fails if the client may not describe one of its topics.
     *
     * @param isDisabled true if the protocol's feature is off, so that each group fails with UNSUPPORTED_VERSION
     */
    public <D> Future<List<D>> describe(
            RequestContext context,
            List<String> groupIds,
            boolean includeOperations,
            boolean isDisabled,
            Format<D> format) {
        if (isDisabled) {
            return Future.succeededFuture(groupIds.stream()
                    .map(groupId -> format.refused().apply(groupId, Errors.UNSUPPORTED_VERSION))
                    .toList());
        }
        return ask(context, groupIds, format.type(), format.refused(), (groupId, message) -> {
            D group = format.description().cast(message);
            if (groupId.isEmpty()) {
                return format.refused().apply(groupId, Errors.INVALID_GROUP_ID);
            }
            if (format.errorCode().applyAsInt(group) != Errors.NONE.code()) {
                return group;
            }
            return format.topics()
                            .apply(group)
                            .distinct()
                            .allMatch(topic ->
                                    authorizer.allows(context, AclOperation.DESCRIBE, ResourceType.TOPIC, topic))
                    ? format.withOperations().apply(group, operations(context, groupId, includeOperations))
                    : format.refused().apply(groupId, Errors.TOPIC_AUTHORIZATION_FAILED);
        });
    }

    /** Asks the coordinator of each group that the client may describe, and passes its description to {@code complete}. */
    <D> Future<List<D>> ask(
            RequestContext context,
            List<String> groupIds,
            GroupType type,
            BiFunction<String, Errors, D> refused,
            BiFunction<String, Message, D> complete) {
        List<Future<D>> described = new ArrayList<>(groupIds.size());
        for (String groupId : groupIds) {
            if (authorizer.allows(context, AclOperation.DESCRIBE, ResourceType.GROUP, groupId)) {
                described.add(groups.ask(new AdminRequest.Describe(type, groupId))
                        .map(reply -> reply.map(
                                KafkaResponse.class,
                                response -> complete.apply(groupId, response.message()),
                                error -> refused.apply(groupId, error))));
            } else {
                described.add(Future.succeededFuture(refused.apply(groupId, Errors.GROUP_AUTHORIZATION_FAILED)));
            }
        }
        return Future.all(described).map(all -> all.list());
    }

    /**
     * Returns the authorized operations as a bit field, or {@code Integer.MIN_VALUE} if the client did not request
     * them.
     */
    int operations(RequestContext context, String groupId, boolean asked) {
        if (!asked) {
            return Integer.MIN_VALUE;
        }
        int bits = 0;
        for (AclOperation operation : ON_GROUP) {
            bits |= authorizer.allows(context, operation, ResourceType.GROUP, groupId) ? 1 << operation.code() : 0;
        }
        return bits;
    }
}
