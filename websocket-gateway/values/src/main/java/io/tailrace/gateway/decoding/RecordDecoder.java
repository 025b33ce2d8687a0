// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.decoding;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.cluster.config.NumberFormat;
import io.tailrace.gateway.value.FieldTypes;
import io.tailrace.schemas.InvalidDataException;
import io.tailrace.schemas.ParsedSchema;
import io.tailrace.schemas.SchemaFrame;
import io.tailrace.schemas.SchemaType;
import io.tailrace.schemas.registry.RegistryException;
import io.tailrace.schemas.registry.SchemaLookup;
import io.tailrace.schemas.registry.StoredSchema;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.WeakHashMap;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/**
 * Decodes records to JSON with the schemas whose ids they carry. An instance is used for one scan of some batches, on a
 * worker thread. The scan must run inside {@link RegistryLag#retrying}.
 */
public final class RecordDecoder {

    /**
     * The size limit for a record's decoded JSON is proportional to its stored size, but at least this. A limit is
     * needed because a few bytes of Avro can encode millions of nulls.
     */
    private static final int MIN_JSON_LIMIT = 128 * 1024;

    private static final int JSON_PER_STORED_BYTE = 100;

    /**
     * The result of looking up a schema for a client.
     *
     * @param isOwn whether the schema is in one of the topic's own subjects
     * @param isAllowed whether the client may use it
     * @param parsed the schema, or null if {@code problem} prevents its use
     */
    private record Resolved(
            boolean isOwn, boolean isAllowed, @Nullable ParsedSchema parsed, String problem, FieldTypes types) {}

    /** Caches the logical types of each schema. An entry is smaller than its schema, and is collected with it. */
    private static final Map<StoredSchema, FieldTypes> TYPES = Collections.synchronizedMap(new WeakHashMap<>());

    private final TopicSchemas schemas;
    private final SchemaLookup registry;
    private final boolean isUsed;
    private final String keySubject;
    private final String valueSubject;
    private final Map<StoredSchema, Resolved> resolved = new HashMap<>();

    public RecordDecoder(TopicSchemas schemas) {
        this.schemas = schemas;
        this.registry = schemas.lag().registry();
        this.isUsed = registry.isUsed();
        this.keySubject = schemas.subject(true);
        this.valueSubject = schemas.subject(false);
    }

    /**
     * Returns false if the record certainly has no schema id. This cheap check lets plain records skip the decoding.
     */
    public static boolean mayNameSchema(Record record) {
        return hasId(record.value())
                || hasId(record.key())
                || header(record, SchemaFrame.VALUE_HEADER) != null
                || header(record, SchemaFrame.KEY_HEADER) != null;
    }

    private static boolean hasId(@Nullable ByteBuffer bytes) {
        return bytes != null && SchemaFrame.id(bytes) != SchemaFrame.NO_ID;
    }

    /** Returns the value of the record's last header with this name, or null. */
    private static @Nullable ByteBuffer header(Record record, String name) {
        Header[] headers = record.headers();
        for (int i = headers.length - 1; i >= 0; i--) {
            if (headers[i].key().equals(name)) {
                byte[] value = headers[i].value();
                return value == null ? null : ByteBuffer.wrap(value);
            }
        }
        return null;
    }

    /** Decodes the record's key and value. Returns null if neither has a number format, or the id of a schema. */
    public @Nullable Decoded decode(Record record) {
        Decoded.Part key = number(schemas.numberFormat(true), record.key());
        Decoded.Part value = number(schemas.numberFormat(false), record.value());
        if (key == null && isUsed) {
            key = decode(keySubject, header(record, SchemaFrame.KEY_HEADER), record.key());
        }
        if (value == null && isUsed) {
            value = decode(valueSubject, header(record, SchemaFrame.VALUE_HEADER), record.value());
        }
        return key == null && value == null ? null : new Decoded(key, value, null, null);
    }

    /** Returns how the record's key is written; null for a plain key. Throws while its schema is unavailable. */
    public @Nullable KeyLayout keyLayout(Record record) {
        ByteBuffer key = record.key();
        ByteBuffer header = header(record, SchemaFrame.KEY_HEADER);
        Decoded.Part part = isUsed ? decode(keySubject, header, key) : null;
        if (part == null) {
            return KeyLayout.ofJson(schemas.parseJson(key));
        }
        if (part.isPending()) {
            throw new IllegalStateException("cannot decode offset " + record.offset() + ": " + part.error());
        }
        SchemaType type = part.format();
        return type == null || part.json() == null
                ? null
                : new KeyLayout.Registered(part.id(), frame(type, header, key).messageIndex(), header != null);
    }

    private static Decoded.@Nullable Part number(NumberFormat format, @Nullable ByteBuffer bytes) {
        Number number = bytes == null ? null : format.read(bytes);
        if (number == null) {
            return null;
        }
        String json = Double.isFinite(number.doubleValue()) ? number.toString() : "\"" + number + "\"";
        return new Decoded.Part(-1, null, ByteBuffer.wrap(json.getBytes(UTF_8)), null);
    }

    private Decoded.@Nullable Part decode(String subject, @Nullable ByteBuffer header, @Nullable ByteBuffer bytes) {
        if (bytes == null) {
            return null;
        }
        UUID guid = header == null ? null : SchemaFrame.guid(header);
        int id = SchemaFrame.id(header == null ? bytes : header);
        if (guid == null && id == SchemaFrame.NO_ID) {
            return header == null ? null : failed(id, "the schema header has neither a GUID nor an id");
        }
        // These bytes may only look like a schema id, because a plain long, double or UUID can begin with a zero byte
        // too.
        boolean mayBePlain = header == null && (id == 0 || bytes.remaining() == 8 || bytes.remaining() == 16);
        StoredSchema schema = find(subject, guid, id).orElse(null);
        if (schema == null) {
            boolean isSure = id == 0
                    || schemas.lag().confirmUnknown(subject, guid == null ? id : guid, () -> find(subject, guid, id)
                            .isPresent());
            String unknown = "the registry has no schema with " + (guid == null ? "id " + id : "GUID " + guid);
            return mayBePlain ? null : failed(id, isSure ? unknown : Decoded.Part.UNAVAILABLE);
        }
        Resolved known = resolved.computeIfAbsent(schema, it -> resolve(subject, it));
        if (known.isOwn || (known.isAllowed && !mayBePlain)) {
            return decode(schema, known, header, bytes);
        }
        boolean isSure = confirmForeign(subject, schema, known);
        if (mayBePlain) {
            return null;
        }
        return isSure ? decode(schema, known, header, bytes) : failed(schema.id(), Decoded.Part.UNAVAILABLE);
    }

    /**
     * As {@link RegistryLag#confirmUnknown}, for a schema that is in none of the topic's subjects on this node. Another
     * node may just have added it to one, because a schema keeps its id in every subject.
     */
    private boolean confirmForeign(String subject, StoredSchema schema, Resolved known) {
        // If the confirmation throws, the repeated work must look the schema up again.
        resolved.remove(schema);
        boolean isSure = schemas.lag().confirmUnknown(subject, schema.guid(), () -> subjectsOf(subject, schema).stream()
                .anyMatch(schemas::owns));
        resolved.put(schema, known);
        return isSure;
    }

    private Optional<StoredSchema> find(String subject, @Nullable UUID guid, int id) {
        return guid == null ? registry.byId(subject, id) : registry.byGuid(guid);
    }

    private List<String> subjectsOf(String subject, StoredSchema schema) {
        return registry.belongsTo(subject, schema.guid()) ? List.of(subject) : registry.subjectsOf(schema);
    }

    private Resolved resolve(String subject, StoredSchema schema) {
        List<String> subjects = subjectsOf(subject, schema);
        boolean isOwn = subjects.stream().anyMatch(schemas::owns);
        if (subjects.stream().noneMatch(schemas::allows)) {
            return new Resolved(
                    false,
                    false,
                    null,
                    "schema " + schema.id() + " is in no subject that this client may use here",
                    FieldTypes.NONE);
        }
        try {
            FieldTypes types = TYPES.computeIfAbsent(schema, it -> switch (it.type()) {
                case AVRO -> FieldTypes.ofAvro(it.text());
                case JSON -> FieldTypes.ofJsonSchema(it.text());
                case PROTOBUF -> FieldTypes.NONE;
            });
            return new Resolved(isOwn, true, registry.parseNow(schema), "", types);
        } catch (RegistryException unusable) {
            return new Resolved(
                    isOwn,
                    true,
                    null,
                    "schema " + schema.id() + " is unusable: " + unusable.getMessage(),
                    FieldTypes.NONE);
        }
    }

    private static Decoded.Part decode(
            StoredSchema schema, Resolved known, @Nullable ByteBuffer header, ByteBuffer bytes) {
        if (known.parsed == null) {
            return new Decoded.Part(schema.id(), known.isAllowed ? schema.type() : null, null, known.problem);
        }
        try {
            String json = toJson(known.parsed, header, bytes);
            return new Decoded.Part(
                    schema.id(), schema.type(), ByteBuffer.wrap(json.getBytes(UTF_8)), null, known.types);
        } catch (InvalidDataException misfit) {
            return new Decoded.Part(
                    schema.id(),
                    schema.type(),
                    null,
                    "the bytes do not match schema " + schema.id() + ": " + misfit.getMessage());
        }
    }

    static String toJson(ParsedSchema schema, @Nullable ByteBuffer header, ByteBuffer bytes) {
        SchemaFrame frame = frame(schema.type(), header, bytes);
        int limit = Math.clamp(
                (long) JSON_PER_STORED_BYTE * bytes.remaining(), MIN_JSON_LIMIT, ParsedSchema.MAX_JSON_LENGTH);
        return schema.toJson(frame.payload(), frame.messageIndex(), limit);
    }

    private static SchemaFrame frame(SchemaType type, @Nullable ByteBuffer header, ByteBuffer bytes) {
        return header == null ? SchemaFrame.read(type, bytes) : SchemaFrame.read(type, header, bytes);
    }

    private static Decoded.Part failed(int id, String error) {
        return new Decoded.Part(id, null, null, error);
    }
}
