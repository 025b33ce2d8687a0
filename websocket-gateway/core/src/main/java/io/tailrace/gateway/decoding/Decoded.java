// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.decoding;

import io.tailrace.schemas.SchemaType;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** The key and the value of a record, decoded to JSON with their schemas. Each is null if it has no schema id. */
public record Decoded(@Nullable Part key, @Nullable Part value) {

    /**
     * A decoded key or value. It has either JSON or an error.
     *
     * @param id negative if a header names an unknown GUID
     * @param format null if the schema is unknown or hidden from the reader
     * @param json UTF-8; readers must not change its position
     */
    public record Part(int id, @Nullable SchemaType format, @Nullable ByteBuffer json, @Nullable String error) {

        static final String UNAVAILABLE = "this node does not know the schema, and the registry is unavailable";

        /**
         * Returns true if decoding has failed only because the registry was unavailable, so that a later attempt may
         * succeed.
         */
        public boolean isPending() {
            return UNAVAILABLE.equals(error);
        }
    }

    public @Nullable ByteBuffer keyJson() {
        return key == null ? null : key.json;
    }

    public @Nullable ByteBuffer valueJson() {
        return value == null ? null : value.json;
    }

    /** Returns the combined size of the key's and the value's JSON, counting each as at most {@code limit} bytes. */
    public long bytes(int limit) {
        return (long) bytes(keyJson(), limit) + bytes(valueJson(), limit);
    }

    private static int bytes(@Nullable ByteBuffer json, int limit) {
        return json == null ? 0 : Math.min(limit, json.remaining());
    }
}
