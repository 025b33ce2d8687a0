// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.topic;

import io.tailrace.broker.api.Answer;
import io.tailrace.broker.api.MutationQuota;
import io.tailrace.broker.api.Permissions;
import io.tailrace.broker.controller.ControllerClient;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerReply.DeletedTopic;
import io.tailrace.cluster.metadata.ControllerReply.TopicsDeleted;
import io.tailrace.cluster.metadata.ControllerRequest.DeleteTopics;
import io.tailrace.cluster.metadata.ControllerRequest.TopicRef;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.Outcome;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * DeleteTopics (key 20, versions 1-6): by name, from v6 also by id (KIP-516).
 *
 * <p>Each topic succeeds or fails on its own. A topic that is named twice, by name or id, is not deleted. The name for an id is
 * returned only if the client may describe the topic. TOPIC_DELETION_DISABLED came with v3; earlier versions get INVALID_REQUEST.
 */
public record DeleteTopicsApi(
        MetadataView metadata, ControllerClient controller, Authorizer authorizer, MutationQuota mutations)
        implements KafkaApi<DeleteTopicsRequestData> {

    /** The first version whose clients know THROTTLING_QUOTA_EXCEEDED (KIP-599). */
    private static final short FIRST_WITH_STRICT_QUOTA = 5;

    @Override
    public ApiKeys key() {
        return ApiKeys.DELETE_TOPICS;
    }

    @Override
    public Future<DeleteTopicsResponseData> handle(RequestContext context, DeleteTopicsRequestData request) {
        Permissions sender = new Permissions(authorizer, context);
        ClusterImage image = metadata.image();
        List<TopicRef> allowed = new ArrayList<>();
        List<DeletedTopic> refused = new ArrayList<>();
        for (TopicRef topic : asked(request, context.apiVersion())) {
            Optional<DeletedTopic> denial = denial(topic, image, sender);
            if (denial.isPresent()) {
                refused.add(denial.get());
            } else if (mutations.take(
                    context, context.apiVersion() >= FIRST_WITH_STRICT_QUOTA, partitions(topic, image))) {
                allowed.add(topic);
            } else {
                refused.add(
                        new DeletedTopic(topic.name(), topic.id(), Answer.refused(Errors.THROTTLING_QUOTA_EXCEEDED)));
            }
        }
        if (allowed.isEmpty()) {
            return Future.succeededFuture(response(refused, List.of(), context.apiVersion()));
        }
        return controller
                .submit(new DeleteTopics(allowed), Answer.timeoutMs(request.timeoutMs()))
                .map(reply -> response(refused, deleted(allowed, reply), context.apiVersion()));
    }

    private static int partitions(TopicRef topic, ClusterImage image) {
        return topic.name()
                .map(image::topic)
                .orElseGet(() -> image.topic(topic.id()))
                .map(found -> found.partitions().size())
                .orElse(0);
    }

    private static List<TopicRef> asked(DeleteTopicsRequestData request, short version) {
        return version < 6
                ? request.topicNames().stream().map(TopicRef::named).toList()
                : request.topics().stream()
                        .map(topic -> new TopicRef(Optional.ofNullable(topic.name()), topic.topicId()))
                        .toList();
    }

    private static Optional<DeletedTopic> denial(TopicRef topic, ClusterImage image, Permissions sender) {
        boolean byName = topic.name().isPresent();
        String name = topic.name()
                .or(() -> image.topic(topic.id()).map(found -> found.name()))
                .orElse(null);
        if (name == null || sender.onTopic(AclOperation.DELETE, name)) {
            return Optional.empty();
        }
        boolean known = byName || sender.seesTopic(name);
        return Optional.of(new DeletedTopic(
                known ? Optional.of(name) : Optional.empty(),
                topic.id(),
                Answer.refused(Errors.TOPIC_AUTHORIZATION_FAILED)));
    }

    private static List<DeletedTopic> deleted(List<TopicRef> asked, ControllerReply reply) {
        return Answer.of(reply, TopicsDeleted.class, TopicsDeleted::topics, refused -> asked.stream()
                .map(topic -> new DeletedTopic(topic.name(), topic.id(), refused))
                .toList());
    }

    private static DeleteTopicsResponseData response(
            List<DeletedTopic> refused, List<DeletedTopic> deleted, short version) {
        DeleteTopicsResponseData response = new DeleteTopicsResponseData();
        Set<TopicRef> distinct = new LinkedHashSet<>();
        for (List<DeletedTopic> topics : List.of(refused, deleted)) {
            for (DeletedTopic topic : topics) {
                // A topic that was named twice gets one result.
                if (distinct.add(new TopicRef(topic.name(), topic.id()))) {
                    response.responses().add(result(topic, version));
                }
            }
        }
        return response;
    }

    private static DeletableTopicResult result(DeletedTopic topic, short version) {
        Outcome outcome = topic.outcome();
        boolean newer = outcome.error() == Errors.TOPIC_DELETION_DISABLED && version < 3;
        return new DeletableTopicResult()
                .setName(topic.name().orElse(null))
                .setTopicId(topic.id() == null ? Uuid.ZERO_UUID : topic.id())
                .setErrorCode((newer ? Errors.INVALID_REQUEST : outcome.error()).code())
                .setErrorMessage(Answer.message(outcome));
    }
}
