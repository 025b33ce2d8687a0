// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.client;

import io.tailrace.schemas.ParsedSchema;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A key or value without its frame, and the schema that it was written with.
 *
 * @param messageIndex the Protobuf message; empty for the other types
 */
public record SchemaPayload(ParsedSchema schema, List<Integer> messageIndex, ByteBuffer bytes) {

    /**
     * Returns the payload, for parsers such as {@code Order.parseFrom}. Each call returns a buffer with its own
     * position.
     */
    @Override
    public ByteBuffer bytes() {
        return bytes.slice();
    }

    /** Decodes the payload to JSON. */
    public String json() {
        return schema.toJson(bytes, messageIndex);
    }

    /**
     * Returns the name of the Avro type or Protobuf message, or the title of the JSON Schema. Returns null if there is
     * none.
     */
    public @Nullable String recordName() {
        return schema.recordName(messageIndex);
    }
}
