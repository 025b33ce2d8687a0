// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.gateway.session.KeyScope;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link Token} allows in some topics.
 *
 * @param topic a name, or a prefix with a trailing asterisk
 * @param keys the keys of the records that may be read or written; null for all records
 */
public record Grant(String topic, boolean reads, boolean writes, @Nullable KeyScope keys) {

    static final String ANY = "*";

    /** Returns the same grant for each topic, or one for all topics if none is named. */
    public static List<Grant> ofEach(List<String> topics, boolean reads, boolean writes, @Nullable KeyScope keys) {
        return (topics.isEmpty() ? List.of(ANY) : topics)
                .stream().map(topic -> new Grant(topic, reads, writes, keys)).toList();
    }

    boolean covers(AclOperation operation, String name) {
        boolean allowed =
                switch (operation) {
                    case READ -> reads;
                    case WRITE -> writes;
                    case DESCRIBE -> true;
                    default -> false;
                };
        return allowed
                && (topic.endsWith(ANY) ? name.startsWith(topic.substring(0, topic.length() - 1)) : topic.equals(name));
    }

    /** Returns the text for the audit log, with an asterisk after each key prefix. */
    @Override
    public String toString() {
        return topic + ":" + (reads ? "r" : "") + (writes ? "w" : "") + (keys == null ? "" : keyTexts());
    }

    List<String> keyTexts() {
        return keys == null
                ? List.of()
                : Stream.concat(
                                texts(keys.keys()).stream(),
                                texts(keys.beginnings()).stream().map(it -> it + ANY))
                        .sorted()
                        .toList();
    }

    public static List<String> texts(Collection<ByteBuffer> keys) {
        return keys.stream()
                .map(key -> UTF_8.decode(key.duplicate()).toString())
                .toList();
    }
}
