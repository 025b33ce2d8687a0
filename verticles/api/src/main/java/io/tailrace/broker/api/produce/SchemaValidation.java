// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.produce;

import io.tailrace.broker.api.produce.NamedSchemas.Name;
import io.tailrace.cluster.bus.Append;
import io.tailrace.cluster.config.SchemaSettings;
import io.tailrace.cluster.config.SchemaSettings.Strategy;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.schemas.registry.RegistryException;
import io.tailrace.schemas.registry.SchemaLookup;
import io.tailrace.schemas.registry.StoredSchema;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Rejects batches with records that name no schema of their subject, as {@link SchemaSettings} demand. It checks ids, not payloads. Any event loop.
 *
 * <p>Known schemas pass at once. Before it rejects an id, the node catches up with the registry: the producer may just have registered it at another node.
 */
public final class SchemaValidation {

    private static final int MOST_REMEMBERED = 10_000;

    private static final Future<Optional<Append.Result>> VALID = Future.succeededFuture(Optional.empty());

    /** @param prefix what precedes the record's name in the subject */
    private record Use(String prefix, StoredSchema schema) {}

    private final SchemaLookup registry;
    private final RecordCheck check = new RecordCheck();
    private final InTurn inTurn = new InTurn();

    /** Subjects that are named after records: finding one takes a parser. */
    private final Map<Use, String> subjects = new ConcurrentHashMap<>();

    public SchemaValidation(SchemaLookup registry) {
        this.registry = registry;
    }

    /** Checks an uncompressed batch of the gateway. The checks of one event loop and partition end in their order. */
    public Future<Optional<Append.Result>> rejection(TopicImage topic, Append.Part part) {
        NamedSchemas named = NamedSchemas.ifDemanded(topic);
        if (named == null) {
            return VALID;
        }
        check.read(part.records(), RecordCheck.MOST_BYTES, named);
        long line = Thread.currentThread().threadId() << Integer.SIZE
                | Integer.toUnsignedLong(part.partition().hashCode());
        return inTurn.run(line, () -> rejection(named));
    }

    /** Never fails; empty if the batch is valid. */
    Future<Optional<Append.Result>> rejection(NamedSchemas named) {
        String problem = named.problem();
        if (problem != null) {
            return Future.succeededFuture(invalid(problem));
        }
        if (passesAtOnce(named)) {
            return VALID;
        }
        Context context = Vertx.currentContext();
        return Future.fromCompletionStage(registry.catchUp(), context)
                .transform(caughtUp -> context.executeBlocking(() -> judge(named, caughtUp.succeeded()), false))
                .otherwise(failure -> unavailable("Schema validation failed: " + failure));
    }

    /** The usual case, which needs no future. */
    boolean passesAtOnce(NamedSchemas named) {
        for (Name name : named.names()) {
            if (!isKnown(named.topic(), name)) {
                return false;
            }
        }
        return named.problem() == null;
    }

    private boolean isKnown(TopicImage topic, Name name) {
        Strategy strategy = name.part().strategy(topic.configs());
        if (strategy == Strategy.TOPIC_NAME
                && name.guid() == null
                && registry.belongsTo(topicSubject(topic, name), name.id())) {
            return true;
        }
        StoredSchema schema = find(topic, name);
        if (schema == null) {
            return false;
        }
        String subject = strategy == Strategy.TOPIC_NAME
                ? topicSubject(topic, name)
                : subjects.get(new Use(prefix(topic, strategy), schema));
        return subject != null && registry.belongsTo(qualified(schema, subject), schema.guid());
    }

    private @Nullable StoredSchema find(TopicImage topic, Name name) {
        return (name.guid() == null
                        ? registry.byId(topicSubject(topic, name), name.id())
                        : registry.byGuid(name.guid()))
                .orElse(null);
    }

    /** On a worker. */
    private Optional<Append.Result> judge(NamedSchemas named, boolean isUpToDate) {
        for (Name name : named.names()) {
            String fault = fault(named.topic(), name);
            if (fault != null) {
                return isUpToDate
                        ? invalid(reason(name.part(), name.firstRecord(), "has the schema " + name + ", " + fault))
                        : unavailable("This node does not know the schema " + name
                                + " yet, and the schema registry is unavailable");
            }
        }
        return Optional.empty();
    }

    private @Nullable String fault(TopicImage topic, Name name) {
        StoredSchema schema = find(topic, name);
        if (schema == null) {
            return "which is not in the registry";
        }
        Strategy strategy = name.part().strategy(topic.configs());
        if (strategy == Strategy.TOPIC_NAME) {
            return isKnown(topic, name) ? null : "which is no version of the subject " + topicSubject(topic, name);
        }
        try {
            return faultByRecordName(new Use(prefix(topic, strategy), schema));
        } catch (RegistryException unusable) {
            return "which is unusable: " + unusable.getMessage();
        }
    }

    /** Any message of a Protobuf file may give the name. */
    private @Nullable String faultByRecordName(Use use) {
        List<String> recordNames = registry.parseNow(use.schema).recordNames();
        for (String recordName : recordNames) {
            if (registry.belongsTo(qualified(use.schema, use.prefix + recordName), use.schema.guid())) {
                if (subjects.size() >= MOST_REMEMBERED) {
                    subjects.clear();
                }
                subjects.put(use, use.prefix + recordName);
                return null;
            }
        }
        return recordNames.isEmpty()
                ? "which has no record name for the subject"
                : "which is no version of the subject " + use.prefix + recordNames.getFirst();
    }

    private static String topicSubject(TopicImage topic, Name name) {
        return topic.name() + "-" + name.part().part();
    }

    private static String prefix(TopicImage topic, Strategy strategy) {
        return strategy == Strategy.TOPIC_RECORD_NAME ? topic.name() + "-" : "";
    }

    /** The subject in the schema's context. */
    private static String qualified(StoredSchema schema, String subject) {
        return schema.context().equals(".") ? subject : ":" + schema.context() + ":" + subject;
    }

    static String reason(SchemaSettings part, int index, String fault) {
        return "The " + part.part() + " of record " + index + " of the batch " + fault + " (" + part.validation()
                + "=true)";
    }

    private static Optional<Append.Result> invalid(String reason) {
        return Optional.of(Append.Result.refused(Errors.INVALID_RECORD, reason));
    }

    /** Every client retries after this error. */
    private static Optional<Append.Result> unavailable(String reason) {
        return Optional.of(Append.Result.refused(Errors.NOT_ENOUGH_REPLICAS, reason));
    }
}
