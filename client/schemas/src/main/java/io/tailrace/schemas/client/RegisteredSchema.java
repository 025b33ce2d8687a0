// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.client;

import io.tailrace.schemas.ParsedSchema;
import io.tailrace.schemas.SchemaFrame;
import java.util.List;
import java.util.function.Function;
import org.apache.kafka.common.serialization.Serializer;

/**
 * A schema with its id, ready to write keys or values in the registry's wire format. Its serializers never block.
 *
 * @param messageIndex the Protobuf message to write; empty for the first one
 */
public record RegisteredSchema(int id, ParsedSchema schema, List<Integer> messageIndex) {

    public RegisteredSchema {
        messageIndex = List.copyOf(messageIndex);
    }

    /** Selects another message of a Protobuf file, by its full or short name. */
    public RegisteredSchema message(String name) {
        return new RegisteredSchema(id, schema, schema.messageIndex(name));
    }

    /**
     * Returns a serializer that encodes JSON in the schema's format. If a value does not match, its send fails with the
     * name of the field.
     */
    public Serializer<String> jsonSerializer() {
        return serializer(json -> schema.fromJson(json, messageIndex));
    }

    /**
     * Returns a serializer for payloads that the application encodes, for example with {@code Order::toByteArray}. It
     * does not validate them.
     */
    public <T> Serializer<T> serializer(Function<T, byte[]> encoder) {
        return (topic, value) ->
                value == null ? null : SchemaFrame.write(schema.type(), id, messageIndex, encoder.apply(value));
    }
}
