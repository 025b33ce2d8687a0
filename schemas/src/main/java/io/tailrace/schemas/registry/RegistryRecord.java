// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.jspecify.annotations.Nullable;

/**
 * A record of the topic {@code _schemas}.
 *
 * @param value null for a tombstone
 */
public record RegistryRecord(String key, @Nullable String value) {

    public static final String TOPIC = "_schemas";

    /** Returns an upper bound for the record's size in the log. */
    int sizeBytes() {
        return 32 + key.getBytes(UTF_8).length + (value == null ? 0 : value.getBytes(UTF_8).length);
    }
}
