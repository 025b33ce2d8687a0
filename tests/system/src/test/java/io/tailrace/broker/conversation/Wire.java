// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.BaseRecords;

/**
 * Messages as maps, lists, numbers and texts, with the field names of Kafka's generated schemas.
 *
 * <p>Bytes are texts of one character each (ISO 8859-1), ids are texts, records are {@link SentBatch}es on the way out and maps on the way in.
 */
final class Wire {

    static final String NO_ID = Uuid.ZERO_UUID.toString();

    private Wire() {}

    /**
     * @param message a field of the schema that is missing here is null, 0, or empty
     * @param resolve puts the real value in place of a {@link Learned} one and of names
     */
    static ByteBuffer write(Schema schema, Map<String, Object> message, UnaryOperator<Object> resolve) {
        Struct struct = struct(schema, message, resolve);
        ByteBuffer bytes = ByteBuffer.allocate(struct.sizeOf());
        struct.writeTo(bytes);
        return bytes.flip();
    }

    private static Struct struct(Schema schema, Map<?, ?> message, UnaryOperator<Object> resolve) {
        Struct struct = new Struct(schema);
        for (BoundField field : schema.fields()) {
            struct.set(field, value(field.def.type, message.get(field.def.name), resolve));
        }
        return struct;
    }

    private static Object value(Type type, Object told, UnaryOperator<Object> resolve) {
        Object value = resolve.apply(told);
        if (type instanceof TaggedFields) {
            return new TreeMap<Integer, Object>();
        }
        if (value == null && type.isNullable()) {
            return null;
        }
        if (type.isArray()) {
            Type element = type.arrayElementType().orElseThrow();
            List<?> elements = value == null ? List.of() : (List<?>) value;
            return elements.stream().map(it -> value(element, it, resolve)).toArray();
        }
        if (type instanceof Schema schema) {
            return struct(schema, value == null ? Map.of() : (Map<?, ?>) value, resolve);
        }
        return plain(type.toString(), value, resolve);
    }

    private static Object plain(String type, Object value, UnaryOperator<Object> resolve) {
        Number number = value instanceof Number it ? it : 0;
        String text = value == null ? "" : value.toString();
        return switch (type) {
            case "BOOLEAN" -> Boolean.TRUE.equals(value);
            case "INT8" -> number.byteValue();
            case "INT16" -> number.shortValue();
            case "INT32", "UINT16" -> number.intValue();
            case "INT64", "UINT32" -> number.longValue();
            case "FLOAT64" -> number.doubleValue();
            case "UUID" -> text.isEmpty() ? Uuid.ZERO_UUID : Uuid.fromString(text);
            case "RECORDS", "COMPACT_RECORDS", "NULLABLE_RECORDS", "COMPACT_NULLABLE_RECORDS" ->
                value == null ? null : ((SentBatch) value).records(resolve);
            case "BYTES", "COMPACT_BYTES", "NULLABLE_BYTES", "COMPACT_NULLABLE_BYTES" ->
                ByteBuffer.wrap(text.getBytes(StandardCharsets.ISO_8859_1));
            default -> text;
        };
    }

    /** @throws RuntimeException the bytes are no such message */
    static Map<String, Object> read(Schema schema, ByteBuffer bytes) {
        return read(schema.read(bytes));
    }

    private static Map<String, Object> read(Struct struct) {
        Map<String, Object> message = new LinkedHashMap<>();
        for (BoundField field : struct.schema().fields()) {
            if (field.def.type instanceof TaggedFields tags) {
                ((Map<?, ?>) struct.get(field)).forEach((tag, value) -> {
                    var known = tags.fields().get(tag);
                    message.put(known == null ? "tag " + tag : known.name, known == null ? "" : read(value));
                });
            } else {
                message.put(field.def.name, read(struct.get(field)));
            }
        }
        return message;
    }

    private static Object read(Object value) {
        if (value instanceof Struct struct) {
            return read(struct);
        }
        if (value instanceof Object[] elements) {
            List<Object> all = new ArrayList<>();
            for (Object element : elements) {
                all.add(read(element));
            }
            return all;
        }
        if (value instanceof ByteBuffer bytes) {
            return StandardCharsets.ISO_8859_1.decode(bytes.duplicate()).toString();
        }
        if (value instanceof BaseRecords records) {
            return SentBatch.read(records);
        }
        return value instanceof Uuid id ? id.toString() : value;
    }
}
