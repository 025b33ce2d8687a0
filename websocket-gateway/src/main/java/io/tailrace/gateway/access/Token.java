// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.access;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.gateway.session.KeyScope;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * A bearer token for a page that cannot log in: a user, an expiry time and limits on access. It is signed with the stored credential of its
 * creator, so it is valid on every node until that password changes.
 *
 * @param maker the user that created the token and is responsible for it
 * @param user the user that the bearer acts as
 * @param untilMs the expiry time
 * @param topics topic names, where a trailing asterisk marks a prefix; empty for all
 * @param keys the keys of the records that may be read and written; null for all records
 * @param data a JSON object that other subscribers see in presence lists
 */
public record Token(
        String maker,
        String user,
        long untilMs,
        List<String> topics,
        boolean reads,
        boolean writes,
        @Nullable KeyScope keys,
        String data) {

    public static final String NO_DATA = "{}";

    private static final String WHOLE = "*";

    private static final String TOPICS = "topics";

    /** Replaces {@link #TOPICS} in a token with keys. Older releases would ignore the keys and allow all records; this way they reject the token. */
    private static final String TOPICS_OF_KEYS = "keyTopics";

    public Token {
        topics = List.copyOf(topics);
    }

    /** A token for all keys. */
    public Token(String maker, String user, long untilMs, List<String> topics, boolean reads, boolean writes) {
        this(maker, user, untilMs, topics, reads, writes, null, NO_DATA);
    }

    /** Returns the signed token; empty if its creator has no password that all nodes know. */
    public Optional<String> seal(Access access) {
        JsonObject fields = new JsonObject()
                .put("by", maker)
                .put("user", user)
                .put("until", untilMs)
                .put(keys == null ? TOPICS : TOPICS_OF_KEYS, new JsonArray(topics))
                .put("reads", reads)
                .put("writes", writes);
        if (keys != null) {
            fields.put("keys", texts(keys.keys())).put("beginnings", texts(keys.beginnings()));
        }
        if (!data.equals(NO_DATA)) {
            fields.put("data", new JsonObject(data));
        }
        String said = text(fields.toBuffer().getBytes());
        return access.seal(maker, said.getBytes(US_ASCII)).map(seal -> said + "." + text(seal));
    }

    /** Verifies and parses a token; empty unless a node of this cluster signed it. It does not check the expiry time. */
    static Optional<Token> open(String sealed, Access access) {
        int dot = sealed.indexOf('.');
        if (dot < 0) {
            return Optional.empty();
        }
        try {
            String said = sealed.substring(0, dot);
            Token token = read(new JsonObject(new String(bytes(said), UTF_8)));
            byte[] seal = bytes(sealed.substring(dot + 1));
            return access.seal(token.maker, said.getBytes(US_ASCII))
                    .filter(right -> MessageDigest.isEqual(right, seal))
                    .map(right -> token);
        } catch (DecodeException | ClassCastException | NullPointerException | IllegalArgumentException garbled) {
            return Optional.empty();
        }
    }

    private static Token read(JsonObject said) {
        boolean limited = said.containsKey(TOPICS_OF_KEYS);
        return new Token(
                said.getString("by"),
                said.getString("user"),
                said.getLong("until"),
                texts(said, limited ? TOPICS_OF_KEYS : TOPICS),
                said.getBoolean("reads"),
                said.getBoolean("writes"),
                limited ? KeyScope.of(texts(said, "keys"), texts(said, "beginnings")) : null,
                said.getJsonObject("data", new JsonObject()).encode());
    }

    private static List<String> texts(JsonObject said, String name) {
        return said.getJsonArray(name).stream().map(String.class::cast).toList();
    }

    private static JsonArray texts(Collection<ByteBuffer> keys) {
        return new JsonArray(keys.stream()
                .map(key -> UTF_8.decode(key.duplicate()).toString())
                .toList());
    }

    /** Returns the keys for display, with an asterisk after each prefix. */
    List<String> keyTexts() {
        return keys == null
                ? List.of()
                : Stream.concat(
                                texts(keys.keys()).stream(),
                                texts(keys.beginnings()).stream().map(it -> it + WHOLE))
                        .map(String::valueOf)
                        .sorted()
                        .toList();
    }

    /** Whether the token allows this operation. The ACLs must allow it too. */
    boolean covers(AclOperation operation, ResourceType type, String name) {
        return switch (type) {
            case TOPIC ->
                covers(operation) && (topics.isEmpty() || topics.stream().anyMatch(it -> covers(it, name)));
            case GROUP -> reads && keys == null; // members read and commit the records of all keys
            default -> false;
        };
    }

    private boolean covers(AclOperation operation) {
        return switch (operation) {
            case READ -> reads;
            case WRITE -> writes;
            case DESCRIBE -> true;
            default -> false;
        };
    }

    private static boolean covers(String pattern, String topic) {
        return pattern.endsWith(WHOLE)
                ? topic.startsWith(pattern.substring(0, pattern.length() - WHOLE.length()))
                : topic.equals(pattern);
    }

    private static String text(byte[] bytes) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    private static byte[] bytes(String text) {
        return Base64.getUrlDecoder().decode(text);
    }
}
