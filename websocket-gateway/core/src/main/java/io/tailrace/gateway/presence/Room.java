// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.Base64;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The scope of a presence list: a topic, or one key of it.
 *
 * @param key null for the whole topic, which includes the subscribers of all its keys
 */
public record Room(Uuid topicId, @Nullable ByteBuffer key) {

    /** A collision would show a client another room, so the digest is too long to find one for a given room. */
    private static final int ID_BYTES = 16;

    Room whole() {
        return key == null ? this : new Room(topicId, null);
    }

    /** Returns the name of this room between nodes. Its length does not depend on the key. */
    String id() {
        if (key == null) {
            return topicId.toString();
        }
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            digest.update(topicId.toString().getBytes(StandardCharsets.US_ASCII));
            digest.update(key.duplicate());
            return Base64.getUrlEncoder().withoutPadding().encodeToString(Arrays.copyOf(digest.digest(), ID_BYTES));
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    int keyBytes() {
        return key == null ? 0 : key.remaining();
    }
}
