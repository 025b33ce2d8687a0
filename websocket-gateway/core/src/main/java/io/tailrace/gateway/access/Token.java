// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.access;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.cluster.metadata.SystemTopics;
import io.tailrace.gateway.request.KeyScope;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * A bearer token with which a web page can use the gateway without a password. It names a user, an expiry time and
 * limits on access. Its signature derives from the stored credential of its creator, so it is valid on every node until
 * that password changes.
 *
 * @param maker the user that created the token and is responsible for it
 * @param user the user whose ACLs apply
 * @param name the application's end user, who has no account in the cluster; empty for none
 * @param issuedMs when it was created; 0 if the token does not say
 * @param untilMs the expiry time
 * @param grants at least one
 * @param data a JSON object that other subscribers see in presence lists
 * @param rate the records and signals per second that the end user may send to one node; 0 for no limit
 * @param knownRevocationMs the time of the holder's latest revocation that the issuing node knew, or 0 for none;
 *     {@link #UNKNOWN} if the backend issued it
 * @param stamp null if the backend issued it
 * @param account the {@link Access#accountId} that {@code user} had; empty if it had none, or is the maker
 */
public record Token(
        String maker,
        String user,
        String name,
        long issuedMs,
        long untilMs,
        List<Grant> grants,
        String data,
        int rate,
        long knownRevocationMs,
        @Nullable Stamp stamp,
        String account) {

    public static final String NO_DATA = "{}";

    public static final long UNKNOWN = -1;

    /** The field of {@link #knownRevocationMs} in both formats. */
    public static final String KNOWN_REVOCATION = "tailrace.revoked";

    /** A node may issue a token for this long after a revocation, before it has read that revocation. */
    private static final long MAX_REVOCATION_LAG_MS = 5_000;

    /**
     * The maximum lifetime of a token. Revocations are kept for longer than this, so a revoked token never becomes
     * valid again.
     */
    public static final long MAX_SECONDS = 86_400;

    /** The internal topic that stores token revocations. No token grants access to it. */
    public static final String REVOCATIONS_TOPIC = SystemTopics.REVOCATIONS;

    private static final String TOPICS = "topics";

    /** The field that lists the topics if the token is restricted to some record keys. */
    private static final String TOPICS_OF_KEYS = "keyTopics";

    /** The field that lists the topics if the token names groups. */
    private static final String TOPICS_OF_GROUPS = "groupTopics";

    /** The keys that are not UTF-8, in Base64. */
    private static final String BINARY_KEYS = "binaryKeys";

    public Token {
        grants = List.copyOf(grants);
    }

    /** Creates a token that does not tell which revocation its issuer knew. */
    public Token(
            String maker,
            String user,
            String name,
            long issuedMs,
            long untilMs,
            List<Grant> grants,
            String data,
            int rate) {
        this(maker, user, name, issuedMs, untilMs, grants, data, rate, UNKNOWN, null, "");
    }

    /**
     * Returns the name that other clients see as the sender of the records that are written with this token. Returns an
     * empty string if the token acts as the user who created it.
     */
    public String sender() {
        return !name.isEmpty() ? name : user.equals(maker) ? "" : user;
    }

    /**
     * Returns the name by which this token is revoked: the end user's name if it has one, and otherwise the cluster
     * user's.
     */
    public String holder() {
        return name.isEmpty() ? user : name;
    }

    public Token withKnownRevocation(long revokedAtMs) {
        return new Token(maker, user, name, issuedMs, untilMs, grants, data, rate, revokedAtMs, stamp, account);
    }

    public Token withStamp(Stamp place) {
        return new Token(maker, user, name, issuedMs, untilMs, grants, data, rate, knownRevocationMs, place, account);
    }

    public Token withAccount(String id) {
        return new Token(maker, user, name, issuedMs, untilMs, grants, data, rate, knownRevocationMs, stamp, id);
    }

    /**
     * Returns true if the holder's latest revocation ends this token. Clocks can step, so the times alone cannot tell which
     * came first: a token ends with each revocation that its issuer did not know. Exempt are a revocation that the issuer
     * had no time to read, and one so old that it may have dropped it. A {@link Stamp} has no such exemptions.
     */
    public boolean isEndedBy(long revokedAtMs) {
        long aheadMs = issuedMs - revokedAtMs;
        if (knownRevocationMs == UNKNOWN) {
            return aheadMs <= 0;
        }
        return revokedAtMs > knownRevocationMs
                && (aheadMs <= 0
                        || (aheadMs > MAX_REVOCATION_LAG_MS && aheadMs < TimeUnit.SECONDS.toMillis(MAX_SECONDS)));
    }

    /** Returns true if the token has no end user, and the same access in all its topics. */
    public boolean isUniform() {
        Grant first = grants.getFirst();
        return name.isEmpty()
                && grants.equals(Grant.ofEach(topics(), first.reads(), first.writes(), first.keys(), first.groups()));
    }

    /** Returns the topics that the grants name, or an empty list if the token is valid for all topics. */
    List<String> topics() {
        List<String> topics = grants.stream().map(Grant::topic).toList();
        return topics.equals(List.of(Grant.ANY)) ? List.of() : topics;
    }

    /**
     * Parses a token in the original format, which has two parts, and verifies its signature. Returns empty unless a node
     * of this cluster has signed it. It does not check the expiry time.
     *
     * <p>A node of 0.8.0 issues this format while the metadata lacks the release of some node, as when the second node of a
     * cluster has just joined. This release issues only JWTs.
     */
    public static Optional<Token> open(String sealed, Access access) {
        int dot = sealed.indexOf('.');
        if (dot < 0) {
            return Optional.empty();
        }
        try {
            String said = sealed.substring(0, dot);
            Token token = read(new JsonObject(new String(bytes(said), UTF_8)));
            byte[] seal = bytes(sealed.substring(dot + 1));
            byte[] signed = said.getBytes(US_ASCII);
            Predicate<byte[]> isRight = right -> MessageDigest.isEqual(right, seal);
            return access.sign(token.maker, signed).filter(isRight).isPresent()
                            || access.matchesAcceptedSecret(Optional.of(token.maker), signed, isRight)
                    ? Optional.of(token)
                    : Optional.empty();
        } catch (DecodeException | ClassCastException | NullPointerException | IllegalArgumentException garbled) {
            return Optional.empty();
        }
    }

    private static Token read(JsonObject said) {
        boolean limited = said.containsKey(TOPICS_OF_KEYS);
        boolean hasGroups = said.containsKey(TOPICS_OF_GROUPS);
        return new Token(
                said.getString("by"),
                said.getString("user"),
                "",
                said.getLong("at", 0L),
                said.getLong("until"),
                Grant.ofEach(
                        texts(said, limited ? TOPICS_OF_KEYS : hasGroups ? TOPICS_OF_GROUPS : TOPICS),
                        said.getBoolean("reads"),
                        said.getBoolean("writes"),
                        limited ? keys(said) : null,
                        hasGroups ? texts(said, "groups") : List.of()),
                said.getJsonObject("data", new JsonObject()).encode(),
                0,
                said.getLong(KNOWN_REVOCATION, UNKNOWN),
                Stamp.parse(said.getValue(Stamp.FIELD)),
                said.getString("account", ""));
    }

    private static KeyScope keys(JsonObject said) {
        KeyScope texts = KeyScope.of(texts(said, "keys"), texts(said, "beginnings"));
        if (!said.containsKey(BINARY_KEYS)) {
            return texts;
        }
        Set<ByteBuffer> keys = new HashSet<>(texts.keys());
        texts(said, BINARY_KEYS)
                .forEach(key -> keys.add(ByteBuffer.wrap(Base64.getDecoder().decode(key))));
        return new KeyScope(keys, texts.beginnings());
    }

    private static List<String> texts(JsonObject said, String name) {
        return said.getJsonArray(name).stream().map(String.class::cast).toList();
    }

    /** Returns true if any grant is limited to some keys. */
    public boolean hasKeys() {
        return grants.stream().anyMatch(grant -> grant.keys() != null);
    }

    /**
     * Returns the record keys that the token may read in a topic, over all its grants. Returns null if it may read all
     * records.
     */
    @Nullable
    KeyScope readableKeys(String topic, Access access) {
        // A view can be newer than the token, or match a grant by a prefix, so the check of the request is not enough.
        boolean hasTenants = access.hasTenants(topic);
        Set<ByteBuffer> keys = new HashSet<>();
        Set<ByteBuffer> prefixes = new HashSet<>();
        for (Grant grant : grants) {
            if (grant.covers(AclOperation.READ, topic)) {
                KeyScope scope = grant.keys() != null && hasTenants ? TenantKeys.valid(grant.keys()) : grant.keys();
                if (scope == null || grants.size() == 1) {
                    return scope;
                }
                keys.addAll(scope.keys());
                prefixes.addAll(scope.beginnings());
            }
        }
        return new KeyScope(keys, prefixes);
    }

    /** Returns true if the token allows writing to the topic, but not with this key. */
    boolean excludesKey(byte @Nullable [] key, String topic) {
        boolean writes = false;
        for (Grant grant : grants) {
            if (grant.covers(AclOperation.WRITE, topic)) {
                if (grant.keys() == null || grant.keys().contains(key)) {
                    return false;
                }
                writes = true;
            }
        }
        return writes;
    }

    /** Whether the token allows this operation. The ACLs must allow it too. */
    boolean covers(AclOperation operation, ResourceType type, String resource) {
        if (type != ResourceType.TOPIC
                || resource.equals(REVOCATIONS_TOPIC)
                || (operation == AclOperation.WRITE && SystemTopics.contains(resource))) {
            return false;
        }
        for (Grant grant : grants) {
            if (grant.covers(operation, resource)) {
                return true;
            }
        }
        return false;
    }

    /** Returns true if one grant names both this consumer or share group and the topic that its member reads. */
    public boolean coversGroup(String group, String topic) {
        return grants.stream().anyMatch(it -> it.coversGroup(group, topic));
    }

    private static byte[] bytes(String text) {
        return Base64.getUrlDecoder().decode(text);
    }
}
