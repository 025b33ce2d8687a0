// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import java.nio.ByteBuffer;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The scope of a presence list: a topic, or one key of it.
 *
 * @param key null for the whole topic, which includes the subscribers of all its keys
 */
public record Room(Uuid topicId, @Nullable ByteBuffer key) {

    Room whole() {
        return key == null ? this : new Room(topicId, null);
    }
}
