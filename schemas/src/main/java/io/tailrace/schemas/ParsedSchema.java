// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A schema with its references resolved. Any thread may use it.
 *
 * <p>A message index selects one message of a Protobuf file; an empty index selects the first. Avro and JSON Schema ignore it.
 */
public interface ParsedSchema {

    /** The default limit for the JSON of one record, in characters. */
    int MAX_JSON_LENGTH = 8 << 20;

    SchemaType type();

    /** The schema, parsed and printed. Schemas with equal texts and references are the same schema. */
    String text();

    /** Like {@link #text}, but with a canonical order and spelling wherever these do not affect the meaning. */
    String normalizedText();

    /**
     * Returns a canonical text of the schema: two schemas are the same if these texts are equal. The text is itself a
     * valid schema.
     *
     * @param normalize whether to start from {@link #normalizedText} or from {@link #text}
     * @param renumber true to print Protobuf's maps and groups as fields rather than as nested messages, even if that
     *     changes the indexes of other messages
     */
    default String identity(boolean normalize, boolean renumber) {
        return normalize ? normalizedText() : text();
    }

    /**
     * Returns true for a Protobuf schema that an earlier release has stored, and that declares a map field before a
     * nested message. The map's implicit entry type then occupies a message index in its records, although the text
     * does not show that type.
     */
    default boolean hasLegacyIndexes() {
        return false;
    }

    /**
     * Like {@link #serializedText}, for clients that skip map entry types when they resolve a message index. An empty
     * message is inserted before each entry type, so that such clients resolve the same indexes as all others.
     */
    default String paddedSerializedText() {
        return serializedText();
    }

    /** Returns the names of the top-level fields or properties. */
    default Set<String> fieldNames() {
        return Set.of();
    }

    /** Like {@link #normalizedText}, but Avro's referenced types are defined in place, as Java's serializers send them. */
    default String inlinedText() {
        return normalizedText();
    }

    /** The text for {@code format=serialized}: a base64 {@code FileDescriptorProto} for Protobuf, otherwise {@link #text}. */
    default String serializedText() {
        return text();
    }

    /**
     * The full name of the Avro type or Protobuf message, or the title of a JSON Schema.
     *
     * @return null if the schema has no name
     * @throws InvalidDataException if the index selects no message
     */
    @Nullable
    String recordName(List<Integer> messageIndex);

    /** The full names of all messages of a Protobuf file, outer ones first. For the other types, the record name if there is one. */
    default List<String> recordNames() {
        String name = recordName(List.of());
        return name == null ? List.of() : List.of(name);
    }

    /**
     * The index of a Protobuf message, by its full or short name. Empty for the other types.
     *
     * @throws InvalidDataException if the file has no such message
     */
    default List<Integer> messageIndex(String recordName) {
        return List.of();
    }

    /**
     * The reasons why this schema cannot read all data of {@code writer}. A comparison that exceeds its work limit reports that as a reason.
     *
     * @return an empty list if the schemas are compatible
     */
    List<String> problemsReading(ParsedSchema writer, CompatibilityCheck check);

    /**
     * Returns the reasons why this schema cannot read all data of {@code writer}, and accepts only provably safe
     * changes.
     */
    default List<String> problemsReading(ParsedSchema writer, boolean lenient) {
        return problemsReading(writer, new CompatibilityCheck(lenient, true));
    }

    /**
     * Decodes a payload, without the schema id in front, to JSON. The buffer's position does not change.
     *
     * @param maxLength the limit for the result, in characters
     * @throws InvalidDataException if the payload is malformed or exceeds a limit
     */
    String toJson(ByteBuffer payload, List<Integer> messageIndex, int maxLength);

    default String toJson(ByteBuffer payload, List<Integer> messageIndex) {
        return toJson(payload, messageIndex, MAX_JSON_LENGTH);
    }

    /**
     * Encodes JSON as a payload, without the schema id in front.
     *
     * @throws InvalidDataException if the JSON does not match the schema
     */
    byte[] fromJson(String json, List<Integer> messageIndex);
}
