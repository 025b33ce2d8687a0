// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.loop;

import io.tailrace.cluster.access.Acl;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.Standing;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.access.Tenants;
import io.tailrace.gateway.access.Visitor;
import io.tailrace.gateway.kafka.KafkaApis;
import io.tailrace.gateway.request.ErrorCode;
import io.tailrace.gateway.request.NewRecord;
import io.tailrace.protocol.AnswerTopics;
import io.tailrace.protocol.schedule.DueTime;
import io.tailrace.protocol.view.ViewDefinition;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Looks up topics for clients. A client without permission learns nothing about a topic. */
public final class TopicFinder {

    public static final String OTHER_KEYS = "the token does not open the keys that the filter asks for";

    private static final short METADATA_VERSION = 12;

    private final MetadataView metadata;

    /** The configs of the views that clients have asked for. They grant access, as ACLs do. */
    private final Map<String, Map<String, String>> views = new ConcurrentHashMap<>();

    private final AtomicLong viewChanges = new AtomicLong();
    private volatile Rules rules = new Rules(Set.of(), 0);

    /** Stands for all that decides about access to topics. Compare it by identity. */
    public static final class Rules {
        private final Set<Acl> acls;
        private final long viewChanges;

        private Rules(Set<Acl> acls, long viewChanges) {
            this.acls = acls;
            this.viewChanges = viewChanges;
        }
    }

    public TopicFinder(MetadataView metadata) {
        this.metadata = metadata;
    }

    public MetadataView metadata() {
        return metadata;
    }

    /**
     * The result of a lookup: the topic, or the error if {@code topic} is null.
     *
     * @param reason replaces the error's standard message
     */
    public record Found(@Nullable TopicImage topic, ErrorCode error, @Nullable String reason) {

        public String text(String name) {
            return reason != null
                    ? reason
                    : error == ErrorCode.NOT_AUTHORIZED ? "not allowed on " + name : "there is no topic " + name;
        }

        private Found withAdvice(String name, String advice) {
            return error == ErrorCode.UNKNOWN_TOPIC ? new Found(null, error, text(name) + advice) : this;
        }
    }

    /** Returns the same object until an ACL or the configs of a view change. */
    public Rules rules() {
        Set<Acl> acls = metadata.image().access().acls();
        long changes = viewChanges.get();
        Rules known = rules;
        if (known.acls != acls || known.viewChanges != changes) {
            known = new Rules(acls, changes);
            rules = known;
        }
        return known;
    }

    /** Runs a task after each change of the {@link #rules}, on the thread that applies the metadata. */
    public void onRulesChange(Runnable task) {
        AtomicReference<Rules> known = new AtomicReference<>(rules());
        metadata.onChange(image -> {
            views.forEach((name, configs) -> {
                TopicImage view = image.topics().get(name);
                if (view == null) {
                    views.remove(name);
                } else if (!view.configs().equals(configs)) {
                    views.put(name, view.configs());
                    viewChanges.incrementAndGet();
                }
            });
            Rules current = rules();
            if (known.getAndSet(current) != current) {
                task.run();
            }
        });
    }

    public Found find(String name, Visitor visitor, AclOperation operation) {
        Found found = lookUp(name, visitor, operation);
        Tenants tenants = found.topic != null && operation == AclOperation.READ ? visitor.tenants(name) : null;
        return tenants != null && tenants.kind() == Tenants.Kind.UNKNOWN
                ? new Found(null, ErrorCode.UNAVAILABLE, Visitor.UNKNOWN_MEMBERSHIPS)
                : found;
    }

    /** Like {@link #find}, but does not fail while the client's memberships are unknown, so that its table can open empty and partial. */
    public Found findForTable(String name, Visitor visitor) {
        return lookUp(name, visitor, AclOperation.READ);
    }

    private Found lookUp(String name, Visitor visitor, AclOperation operation) {
        TopicImage view = metadata.image().topics().get(name);
        if (view != null && ViewDefinition.isView(view.configs())) {
            views.putIfAbsent(name, view.configs()); // before the check, so that no later change is missed
        }
        if (!visitor.may(operation, name)) {
            return new Found(null, ErrorCode.NOT_AUTHORIZED, null);
        }
        Standing standing = metadata.standing();
        TopicImage topic = standing.image().topics().get(name);
        if (topic == null && !standing.isCurrent()) {
            return new Found(
                    null,
                    ErrorCode.UNAVAILABLE,
                    "this node is not in touch with the cluster, and cannot tell whether there is a topic " + name);
        }
        return new Found(topic, ErrorCode.UNKNOWN_TOPIC, null);
    }

    /**
     * Looks up a topic to write to. As for Kafka's producers, a missing topic is created if
     * {@code auto.create.topics.enable} and the client's permissions allow it. A token never creates topics.
     * Neither does a scheduled record, which an ordinary topic would store and never deliver.
     *
     * @return a future that never fails, and is already complete unless a topic must be created
     */
    public Future<Found> findOrCreate(String name, List<NewRecord> records, Visitor visitor, KafkaApis apis) {
        Found found = find(name, visitor, AclOperation.WRITE);
        // In another partition, a command could run beside another of its key, and both could win one version.
        if (found.topic() != null
                && namesPartition(records)
                && visitor.isConfined()
                && metadata.image().topics().get(AnswerTopics.of(name)) != null) {
            return Future.succeededFuture(new Found(
                    null,
                    ErrorCode.NOT_AUTHORIZED,
                    "in a topic of requests, a record goes to the partition of its key; remove the partition"));
        }
        if (found.topic() != null || found.error() == ErrorCode.NOT_AUTHORIZED || name.isEmpty()) {
            return Future.succeededFuture(found);
        }
        if (visitor.token().isPresent()) {
            return Future.succeededFuture(found.withAdvice(name, ", and a token cannot create it"));
        }
        if (records.stream().anyMatch(TopicFinder::isScheduled)) {
            return Future.succeededFuture(found.withAdvice(
                    name,
                    ": a record with " + DueTime.AT + " or " + DueTime.AFTER
                            + " needs a scheduling topic, so create it with schedule.target first"));
        }
        MetadataRequestData request = new MetadataRequestData().setAllowAutoTopicCreation(true);
        request.topics().add(new MetadataRequestTopic().setName(name));
        return apis.ask(visitor, METADATA_VERSION, request, MetadataResponseData.class)
                .map(response -> created(
                        name, visitor, response.topics().iterator().next().errorCode()))
                .otherwise(lost -> new Found(null, ErrorCode.UNAVAILABLE, "the topic cannot be created now"));
    }

    private static boolean namesPartition(List<NewRecord> records) {
        for (NewRecord record : records) {
            if (record.partition() != NewRecord.ANY_PARTITION) {
                return true;
            }
        }
        return false;
    }

    private static boolean isScheduled(NewRecord record) {
        return record.headers().stream()
                .map(NewRecord.Header::name)
                .anyMatch(name -> name.equals(DueTime.AT) || name.equals(DueTime.AFTER));
    }

    private Found created(String name, Visitor visitor, short errorCode) {
        Found found = find(name, visitor, AclOperation.WRITE);
        Errors error = Errors.forCode(errorCode);
        if (found.topic() != null) {
            return found;
        }
        return switch (error) {
            case NONE, UNKNOWN_TOPIC_OR_PARTITION ->
                found.withAdvice(
                        name, ": create it first, as this broker creates none by itself (auto.create.topics.enable)");
            case TOPIC_AUTHORIZATION_FAILED ->
                new Found(
                        null,
                        ErrorCode.NOT_AUTHORIZED,
                        "there is no topic " + name + ", and you may not create topics");
            case INVALID_TOPIC_EXCEPTION ->
                new Found(
                        null,
                        ErrorCode.UNKNOWN_TOPIC,
                        "a topic cannot have this name: use up to 249 letters, digits, dots, hyphens or underscores");
            default -> new Found(null, ErrorCode.of(error), "the topic cannot be created now: " + error.message());
        };
    }
}
