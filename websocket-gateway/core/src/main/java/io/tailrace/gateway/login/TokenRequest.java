// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.login;

import io.tailrace.gateway.access.Access;
import io.tailrace.gateway.access.Grant;
import io.tailrace.gateway.access.TenantKeys;
import io.tailrace.gateway.access.Token;
import io.tailrace.gateway.request.BadFrameException;
import io.tailrace.gateway.request.JsonFields;
import io.tailrace.gateway.request.KeyScope;
import io.tailrace.gateway.wire.ClientFrames;
import io.tailrace.gateway.wire.PresenceJson;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A request for a token, or the claims of one that a backend has signed.
 *
 * @param user the user whose ACLs apply; empty for the caller
 * @param name the end user; empty for none
 * @param data a JSON object that other subscribers see in presence lists
 * @param rate see {@link Token#rate}
 */
public record TokenRequest(
        Optional<String> user, String name, List<Grant> grants, long seconds, String data, int rate) {

    private static final long DEFAULT_SECONDS = 3_600;
    private static final int DEFAULT_RATE = 100;
    private static final int MAX_RATE = 1_000_000;

    /** The maximum total length of a token's topic names, because the token must fit into a header. */
    private static final int MAX_TOPIC_CHARACTERS = 2_000;

    private static final int MAX_KEY_BYTES = 8_000;

    private static final Set<String> FIELDS =
            Set.of("user", "name", "grants", "topics", "access", "seconds", "keys", "groups", "data", "rate");
    private static final Set<String> ACCESS = Set.of("read", "write", "append", "all");
    private static final Set<String> GRANT_FIELDS = Set.of("topic", "access", "keys", "groups");
    private static final String EXAMPLE = "{\"topic\":\"chat\",\"access\":\"read\",\"keys\":[\"room7\"]}";

    /** Parses the body of a token request. */
    public static TokenRequest parse(String text) {
        JsonFields fields = JsonFields.parse(text.isBlank() ? "{}" : text).only(FIELDS);
        long seconds = fields.number("seconds", DEFAULT_SECONDS);
        if (seconds < 1 || seconds > Token.MAX_SECONDS) {
            throw new BadFrameException("\"seconds\" must be from 1 to " + Token.MAX_SECONDS);
        }
        if (fields.has("user") && (fields.has("name") || fields.has("grants"))) {
            throw new BadFrameException(
                    "\"user\" does not go with \"name\" or \"grants\"; name an end user by \"name\"");
        }
        if (fields.has("user") && "append".equals(fields.any("access"))) {
            throw new BadFrameException(
                    "\"user\" does not go with the access \"append\"; name an end user by \"name\"");
        }
        // Not checked in the claims of a JWT, where "groups" often has another meaning.
        if (fields.has("grants") && fields.has("groups")) {
            throw new BadFrameException("with \"grants\", each grant has its own \"groups\"");
        }
        String name = fields.has("name") ? ClientFrames.name(fields.text("name")) : "";
        return new TokenRequest(
                fields.has("user") ? Optional.of(fields.text("user")) : Optional.empty(),
                name,
                fields.has("grants") ? grants(fields, false) : uniformGrants(fields),
                seconds,
                data(fields),
                rate(fields, name));
    }

    /** Parses the body of a request to revoke tokens, and returns the name of the end user whose tokens are revoked. */
    public static String revoked(String text) {
        return ClientFrames.name(JsonFields.parse(text).only(Set.of("name")).text("name"));
    }

    static String data(JsonFields fields) {
        return fields.has("data") ? PresenceJson.of(fields) : PresenceJson.NONE;
    }

    static int rate(JsonFields fields, String name) {
        long rate = fields.number("rate", name.isEmpty() ? 0 : DEFAULT_RATE);
        if (fields.has("rate") && (name.isEmpty() || rate < 1 || rate > MAX_RATE)) {
            throw new BadFrameException("\"rate\" needs an end user, and must be from 1 to " + MAX_RATE);
        }
        return (int) rate;
    }

    /**
     * Parses the field {@code grants}.
     *
     * @param isFromNode whether a node has written it, for a request that it had checked. A node leaves {@code keys} out
     *     for all records
     */
    static List<Grant> grants(JsonFields fields, boolean isFromNode) {
        if (fields.has("grants") && (fields.has("topics") || fields.has("access") || fields.has("keys"))) {
            throw new BadFrameException("with \"grants\", each grant has its own \"topic\", \"access\" and \"keys\"");
        }
        List<Grant> grants = new ArrayList<>();
        for (Object entry : fields.list("grants")) {
            if (!(entry instanceof JsonObject object)) {
                throw new BadFrameException("a grant must be an object like " + EXAMPLE);
            }
            JsonFields grant = new JsonFields(object).only(GRANT_FIELDS);
            if (!(grant.any("topic") instanceof String topic) || topic.isEmpty()) {
                throw new BadFrameException("a grant must name its \"topic\", like " + EXAMPLE);
            }
            if (!isFromNode) {
                checkComplete("the grant for " + topic, grant);
            }
            grants.addAll(grants(List.of(topic), grant));
        }
        if (grants.isEmpty()) {
            throw new BadFrameException("\"grants\" must have at least one grant, like " + EXAMPLE);
        }
        return grants;
    }

    /** Parses a request that has the same access in all its {@code topics}. */
    private static List<Grant> uniformGrants(JsonFields fields) {
        List<String> topics = topics(fields);
        checkComplete("the request", fields);
        return grants(topics, fields);
    }

    /** Parses the claims of {@link Jwt#signUniform}. */
    static List<Grant> issuedGrants(JsonFields claims) {
        return grants(names(claims, "topics"), claims);
    }

    /** JSON drops a field that is undefined, so a missing field is as likely a failed look-up as a wish for everything. */
    private static void checkComplete(String subject, JsonFields fields) {
        if (fields.any("access") == null) {
            throw new BadFrameException(
                    subject + " has no \"access\"; add \"read\", \"write\", \"append\", or \"all\" to read and write");
        }
        if (fields.any("keys") == null) {
            throw new BadFrameException(subject + " has no \"keys\"; list the keys that it opens, or send"
                    + " \"keys\":[] for none, or \"keys\":[\"*\"] for all records");
        }
        if (fields.list("keys").contains("")) {
            throw new BadFrameException(subject + " has an empty text in \"keys\"; leave it out, or send"
                    + " {\"key\":\"\"} if you mean the empty key");
        }
    }

    /** Rejects a grant that names a view, and keys that would open several of its tenants or none of its rows. */
    static void checkTenants(List<Grant> grants, Access access) {
        for (Grant grant : grants) {
            if (grant.keys() != null && access.hasTenants(grant.topic())) {
                TenantKeys.firstInvalid(grant.keys()).ifPresent(key -> {
                    throw new BadFrameException("the keys of the view " + grant.topic() + " are TENANT/ID, and \"" + key
                            + "\" names neither one tenant nor one row; write \"TENANT/*\" for a tenant");
                });
            }
        }
    }

    private static List<Grant> grants(List<String> topics, JsonFields fields) {
        String access = fields.text("access");
        if (!ACCESS.contains(access)) {
            throw new BadFrameException("\"access\" must be \"read\", \"write\", \"append\" or \"all\"");
        }
        KeyScope listed = fields.has("keys") ? keys(fields.list("keys")) : null;
        KeyScope keys = fields.list("keys").contains("*") ? null : listed;
        List<String> groups = names(fields, "groups");
        if (!groups.isEmpty() && keys != null) {
            throw new BadFrameException(
                    "\"groups\" does not go with some \"keys\": members of a group get the records of all keys");
        }
        if (!groups.isEmpty() && (access.equals("write") || access.equals("append"))) {
            throw new BadFrameException("\"groups\" needs the access \"read\" or \"all\"");
        }
        List<Grant> grants = Grant.ofEach(topics, !access.equals("write"), !access.equals("read"), keys, groups);
        return access.equals("append")
                ? grants.stream().map(Grant::onlyAppending).toList()
                : grants;
    }

    private static List<String> topics(JsonFields fields) {
        if (fields.any("topics") == null) {
            throw new BadFrameException("the request has neither \"grants\" nor \"topics\"; name the topics that the"
                    + " token opens, or send \"topics\":[\"*\"] for all");
        }
        List<String> topics = names(fields, "topics");
        if (topics.isEmpty()) {
            throw new BadFrameException("\"topics\" must name some; a token with \"keys\":[] opens no record");
        }
        if (topics.stream().mapToInt(String::length).sum() > MAX_TOPIC_CHARACTERS) {
            throw new BadFrameException("\"topics\" are too long for a token; end names with * to stand for many");
        }
        return topics;
    }

    /**
     * Parses the record keys that a token allows. A string is an exact key, or a prefix if it ends with an asterisk. An
     * object such as {@code {"key": "a*"}} is always an exact key, for keys that really end with an asterisk. So is
     * {@code {"base64": …}}, alone or as that object's key. An empty list allows no key.
     */
    private static KeyScope keys(List<?> entries) {
        Set<ByteBuffer> whole = new LinkedHashSet<>();
        Set<ByteBuffer> begun = new LinkedHashSet<>();
        for (Object one : entries) {
            if (one instanceof String text && text.endsWith("*")) {
                begun.add(key(text.substring(0, text.length() - 1)));
            } else if (one instanceof JsonObject object && !object.containsKey("base64")) {
                whole.add(key(new JsonFields(object).only(Set.of("key")).any("key")));
            } else {
                whole.add(key(one));
            }
        }
        if (bytes(whole) + bytes(begun) > MAX_KEY_BYTES) {
            throw new BadFrameException("\"keys\" are too long for a token; end them with * to stand for many");
        }
        return new KeyScope(whole, begun);
    }

    private static int bytes(Set<ByteBuffer> keys) {
        int bytes = 0;
        for (ByteBuffer key : keys) {
            bytes += key.remaining();
        }
        return bytes;
    }

    private static List<String> names(JsonFields fields, String field) {
        List<String> names = new ArrayList<>();
        for (Object name : fields.list(field)) {
            names.add(name(field, name));
        }
        return names;
    }

    private static ByteBuffer key(@Nullable Object one) {
        if (one instanceof String text) {
            return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
        }
        if (one instanceof JsonObject object
                && object.size() == 1
                && object.getValue("base64") instanceof String text) {
            try {
                return ByteBuffer.wrap(Base64.getDecoder().decode(text));
            } catch (IllegalArgumentException notBase64) {
                throw new BadFrameException("one of the \"keys\" is not base64");
            }
        }
        throw new BadFrameException(
                "\"keys\" must be a list of texts, or of objects like {\"key\": \"mira\"} and {\"base64\": \"AMg=\"}");
    }

    private static String name(String field, Object name) {
        if (name instanceof String text && !text.isEmpty()) {
            return text;
        }
        throw new BadFrameException("\"" + field + "\" must be a list of names");
    }
}
