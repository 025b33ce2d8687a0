// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.tailrace.schemas.InvalidDataException;
import io.tailrace.schemas.ParsedSchema;
import io.tailrace.schemas.SchemaFrame;
import io.tailrace.schemas.SchemaParser;
import io.tailrace.schemas.SchemaReference;
import io.tailrace.schemas.SchemaType;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * Registers and reads schemas without blocking. Schemas are parsed on a worker thread, and cached by id.
 *
 * <p>Each {@link Uni} starts with its subscription, and fails with a {@link RegistryErrorException} if the registry
 * rejects the request or cannot be reached. Thread-safe.
 */
public final class SchemaRegistryClient {

    private static final int MAX_REFERENCES = 1_000;

    private final Vertx vertx;
    private final RegistryConnections registry;
    private final LoadedOnce<ParsedSchema> schemas;
    private final LoadedOnce<RegisteredSchema> registered;

    private SchemaRegistryClient(Vertx vertx, RegistryOptions options) {
        this.vertx = vertx;
        this.registry = new RegistryConnections(vertx, options);
        this.schemas = new LoadedOnce<>(vertx);
        this.registered = new LoadedOnce<>(vertx);
    }

    /** Creates a client, which connects with its first request. It closes with Vert.x, or with the verticle that created it. */
    public static SchemaRegistryClient create(Vertx vertx, RegistryOptions options) {
        return new SchemaRegistryClient(vertx, options);
    }

    /**
     * Registers a schema, or finds it if the subject already has it. The result is cached.
     *
     * @param subject usually {@code TOPIC-value} or {@code TOPIC-key}
     */
    public Uni<RegisteredSchema> register(String subject, SchemaType type, String text, SchemaReference... references) {
        List<SchemaReference> used = List.of(references);
        return registered.get(List.of(subject, type, text, used), () -> {
            JsonObject offer = offer(type, text, used);
            return registry.send(versions(subject), offer)
                    .chain(response -> withId(response.toJsonObject().getInteger("id"), offer));
        });
    }

    /**
     * Returns the reasons why the subject's compatibility level would reject a schema, or an empty list if it would
     * accept it.
     */
    public Uni<List<String>> problemsRegistering(
            String subject, SchemaType type, String text, SchemaReference... references) {
        return registry.send(
                        "/compatibility" + versions(subject) + "?verbose=true", offer(type, text, List.of(references)))
                .map(Buffer::toJsonObject)
                .map(result -> {
                    List<String> messages = items(result.getJsonArray("messages"), String.class);
                    return result.getBoolean("is_compatible")
                            ? List.of()
                            : messages.isEmpty() ? List.of("the schema is incompatible") : messages;
                });
    }

    /** Returns the latest version of a subject. The result is not cached. */
    public Uni<RegisteredSchema> latest(String subject) {
        return version(subject, "latest");
    }

    /**
     * Returns one version of a subject. The result is not cached, because a deleted subject starts again at version 1.
     */
    public Uni<RegisteredSchema> version(String subject, int version) {
        return version(subject, Integer.toString(version));
    }

    private Uni<RegisteredSchema> version(String subject, String version) {
        return get(versions(subject) + "/" + version).chain(found -> withId(found.getInteger("id"), found));
    }

    private Uni<RegisteredSchema> withId(int id, JsonObject description) {
        return schemas.get(id, () -> parse(description)).map(schema -> new RegisteredSchema(id, schema, List.of()));
    }

    /** Returns the schema with this id. The result is cached. */
    public Uni<RegisteredSchema> schema(int id) {
        return schemas.get(id, () -> get("/schemas/ids/" + id).chain(this::parse))
                .map(schema -> new RegisteredSchema(id, schema, List.of()));
    }

    public Uni<List<String>> subjects() {
        return registry.send("/subjects", null).map(names -> items(names.toJsonArray(), String.class));
    }

    /**
     * Returns a record's value with its schema, whose id is in a header or in the first bytes. The item is null for a
     * null value.
     *
     * <p>Fails with an {@link InvalidDataException} if the record has no schema id.
     */
    public Uni<SchemaPayload> value(ConsumerRecord<?, byte[]> record) {
        return payload(record.headers().lastHeader(SchemaFrame.VALUE_HEADER), record.value());
    }

    /** Like {@link #value}, for the key. */
    public Uni<SchemaPayload> key(ConsumerRecord<byte[], ?> record) {
        return payload(record.headers().lastHeader(SchemaFrame.KEY_HEADER), record.key());
    }

    /**
     * Returns a decoder for {@code Consumer.decodeValues}, such as {@code registry.values(SchemaPayload::json)}. {@link AvroRecords} and {@link
     * ProtobufRecords} have readers for generated classes.
     *
     * <p>A record is unreadable if it names no schema or an unknown one, or if the reader throws. Any other failure of the registry, also a
     * rejected login, is a {@link NetworkException}, so that the consumer waits and no good record becomes a dead letter.
     */
    public <T> Function<ConsumerRecord<?, byte[]>, Uni<T>> values(Function<SchemaPayload, T> reader) {
        return record -> decoded(value(record), reader);
    }

    /** Like {@link #values}, for {@code Consumer.decodeKeys}. */
    public <T> Function<ConsumerRecord<byte[], ?>, Uni<T>> keys(Function<SchemaPayload, T> reader) {
        return record -> decoded(key(record), reader);
    }

    private static <T> Uni<T> decoded(Uni<SchemaPayload> payload, Function<SchemaPayload, T> reader) {
        return payload.onFailure(failure -> failure instanceof RegistryErrorException error && !error.isUnknownSchema())
                .transform(failure ->
                        new NetworkException("the schema registry is not available: " + failure.getMessage(), failure))
                .onItem()
                .ifNotNull()
                .transform(reader);
    }

    private Uni<SchemaPayload> payload(@Nullable Header header, byte @Nullable [] data) {
        if (data == null) {
            return Uni.createFrom().nullItem();
        }
        ByteBuffer bytes = ByteBuffer.wrap(data);
        ByteBuffer link = header == null || header.value() == null ? null : ByteBuffer.wrap(header.value());
        return named(
                        link == null ? SchemaFrame.id(bytes) : SchemaFrame.id(link),
                        link == null ? null : SchemaFrame.guid(link))
                .map(schema -> {
                    SchemaFrame frame = link == null
                            ? SchemaFrame.read(schema.type(), bytes)
                            : SchemaFrame.read(schema.type(), link, bytes);
                    return new SchemaPayload(schema, frame.messageIndex(), frame.payload());
                });
    }

    private Uni<ParsedSchema> named(int id, @Nullable UUID guid) {
        if (guid != null) {
            return schemas.get(guid, () -> get("/schemas/guids/" + guid).chain(this::parse));
        }
        return id == SchemaFrame.NO_ID
                ? Uni.createFrom()
                        .failure(new InvalidDataException(
                                "the record has no schema id, neither in a header nor in its first bytes"))
                : schema(id).map(RegisteredSchema::schema);
    }

    /** Closes the connections. Requests that have not finished fail. */
    public Uni<Void> close() {
        return registry.close();
    }

    private Uni<ParsedSchema> parse(JsonObject description) {
        SchemaType type = SchemaType.valueOf(description.getString("schemaType", "AVRO"));
        Map<String, String> texts = new LinkedHashMap<>();
        return addReferences(description, new HashSet<>(), texts)
                .chain(() -> RegistryConnections.uni(() -> vertx.executeBlocking(
                        () -> warmedUp(SchemaParser.parse(type, description.getString("schema"), texts, false)),
                        false)));
    }

    /** Loads the classes that encode and decode, which would otherwise delay an event loop at the first record. */
    private static ParsedSchema warmedUp(ParsedSchema schema) {
        try {
            schema.toJson(ByteBuffer.wrap(schema.fromJson("{}", List.of())), List.of());
            return schema;
        } catch (InvalidDataException needsFields) {
            return schema;
        }
    }

    /** Fetches the direct and indirect references one after the other, dependencies first. */
    private Uni<Void> addReferences(JsonObject description, Set<String> seen, Map<String, String> texts) {
        return Multi.createFrom()
                .iterable(items(description.getJsonArray("references"), JsonObject.class))
                .onItem()
                .transformToUniAndConcatenate(reference -> {
                    String name = reference.getString("name");
                    if (!seen.add(name)) {
                        return Uni.createFrom().voidItem();
                    }
                    if (seen.size() > MAX_REFERENCES) {
                        throw new IllegalStateException("a schema has more than " + MAX_REFERENCES + " references");
                    }
                    return get(versions(reference.getString("subject")) + "/" + reference.getInteger("version")
                                    + "?deleted=true")
                            .chain(found -> addReferences(found, seen, texts)
                                    .invoke(() -> texts.put(name, found.getString("schema"))));
                })
                .onItem()
                .ignoreAsUni();
    }

    private Uni<JsonObject> get(String path) {
        return registry.send(path, null).map(Buffer::toJsonObject);
    }

    private static JsonObject offer(SchemaType type, String text, List<SchemaReference> references) {
        JsonArray used = new JsonArray();
        references.forEach(reference -> used.add(JsonObject.of(
                "name", reference.name(), "subject", reference.subject(), "version", reference.version())));
        return JsonObject.of("schemaType", type.name(), "schema", text, "references", used);
    }

    private static String versions(String subject) {
        return "/subjects/" + URLEncoder.encode(subject, UTF_8).replace("+", "%20") + "/versions";
    }

    private static <T> List<T> items(@Nullable JsonArray array, Class<T> type) {
        return array == null ? List.of() : array.stream().map(type::cast).toList();
    }
}
