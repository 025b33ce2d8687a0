// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.wire;

import io.tailrace.gateway.session.KeyScope;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A request for a token.
 *
 * @param user the token's user; empty for the caller
 * @param topics empty for all
 * @param keys the keys of the records that the token allows; null for all records
 * @param data a JSON object that other subscribers see in presence lists
 */
public record TokenWish(
        Optional<String> user,
        List<String> topics,
        boolean reads,
        boolean writes,
        long seconds,
        @Nullable KeyScope keys,
        String data) {

    private static final long USUAL_SECONDS = 3_600;
    private static final long MOST_SECONDS = 86_400;

    /** The token has to fit into a header. */
    private static final int MOST_TOPIC_CHARACTERS = 2_000;

    private static final int MOST_KEY_BYTES = 2_000;

    private static final Set<String> FIELDS = Set.of("user", "topics", "access", "seconds", "keys", "data");

    /** Parses the body of a token request. */
    public static TokenWish parse(String text) {
        JsonFields fields = JsonFields.parse(text.isBlank() ? "{}" : text).only(FIELDS);
        String access = fields.has("access") ? fields.text("access") : "all";
        if (!Set.of("read", "write", "all").contains(access)) {
            throw new BadFrameException("\"access\" must be \"read\", \"write\" or \"all\"");
        }
        long seconds = fields.number("seconds", USUAL_SECONDS);
        if (seconds < 1 || seconds > MOST_SECONDS) {
            throw new BadFrameException("\"seconds\" must be from 1 to " + MOST_SECONDS);
        }
        List<String> topics =
                fields.list("topics").stream().map(TokenWish::topic).toList();
        if (fields.has("topics") && topics.isEmpty()) {
            throw new BadFrameException("\"topics\" must name some; leave it out for all");
        }
        if (topics.stream().mapToInt(String::length).sum() > MOST_TOPIC_CHARACTERS) {
            throw new BadFrameException("\"topics\" are too long for a token; end names with * to stand for many");
        }
        return new TokenWish(
                fields.has("user") ? Optional.of(fields.text("user")) : Optional.empty(),
                topics,
                !access.equals("write"),
                !access.equals("read"),
                seconds,
                fields.has("keys") ? keys(fields.list("keys")) : null,
                fields.has("data") ? PresenceJson.of(fields) : PresenceJson.NONE);
    }

    /**
     * A string is an exact key, or a prefix if it ends with an asterisk. An object always names an exact key, as users may choose names with
     * an asterisk.
     */
    private static KeyScope keys(List<?> entries) {
        Set<String> whole = new LinkedHashSet<>();
        Set<String> begun = new LinkedHashSet<>();
        for (Object one : entries) {
            if (one instanceof String text && text.endsWith("*")) {
                begun.add(text.substring(0, text.length() - 1));
            } else {
                whole.add(
                        one instanceof JsonObject object
                                ? new JsonFields(object).only(Set.of("key")).text("key")
                                : key(one));
            }
        }
        if (entries.isEmpty()) {
            throw new BadFrameException("\"keys\" must name some; leave it out for the records of all keys");
        }
        if (Stream.concat(whole.stream(), begun.stream())
                        .mapToInt(text -> text.getBytes(StandardCharsets.UTF_8).length)
                        .sum()
                > MOST_KEY_BYTES) {
            throw new BadFrameException("\"keys\" are too long for a token; end them with * to stand for many");
        }
        return KeyScope.of(whole, begun);
    }

    private static String key(Object one) {
        if (one instanceof String text) {
            return text;
        }
        throw new BadFrameException("\"keys\" must be a list of texts, or of objects like {\"key\": \"mira\"}");
    }

    private static String topic(Object name) {
        if (name instanceof String text && !text.isEmpty()) {
            return text;
        }
        throw new BadFrameException("\"topics\" must be a list of names");
    }
}
