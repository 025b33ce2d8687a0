// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.login;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.gateway.access.Access;
import io.tailrace.gateway.access.Grant;
import io.tailrace.gateway.access.Stamp;
import io.tailrace.gateway.access.Token;
import io.tailrace.gateway.request.BadFrameException;
import io.tailrace.gateway.request.JsonFields;
import io.tailrace.gateway.wire.ClientFrames;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Token} as a JSON Web Token (RFC 7519) with HS256. The key derives from the issuer's stored credential, so every node has it
 * without configuration, and a backend that has fetched it can sign with any JWT library.
 */
public final class Jwt {

    private static final String ALGORITHM = "HS256";
    private static final String MAC = "HmacSHA256";
    private static final Base64.Encoder BASE64 = Base64.getUrlEncoder().withoutPadding();
    private static final String HEADER = encode(JsonObject.of("alg", ALGORITHM, "typ", "JWT"));

    /** The headers that most libraries write. They need not be parsed. */
    private static final Set<String> USUAL_HEADERS = Set.of(
            HEADER, encode(JsonObject.of("typ", "JWT", "alg", ALGORITHM)), encode(JsonObject.of("alg", ALGORITHM)));

    /**
     * The text that is signed with a user's credential to derive the user's JWT key. It is not valid Base64, so it can
     * never be the payload of a token in the original format, whose signature would then reveal the key.
     */
    private static final byte[] KEY_LABEL = "key for JSON Web Tokens".getBytes(US_ASCII);

    /** Like {@link #KEY_LABEL}, for a key that no backend gets. It signs the tokens that can name another user. */
    private static final byte[] NODE_KEY_LABEL = "key for the nodes' own tokens".getBytes(US_ASCII);

    /** The claim for {@link Token#account}. It marks a token of {@link #signUniform}, and so selects the nodes' key. */
    private static final String ACCOUNT = "tailrace.account";

    /**
     * How far a token's issue time may lie in the future, to allow for clock skew. It is short, because a revocation
     * affects only tokens that were issued before it.
     */
    private static final long MAX_SKEW_MS = 5_000;

    private final Access access;

    /** Cached for the last issuer, because most tokens have the same one. Its key derives from {@link #issuerSeal}. */
    private @Nullable Mac issuerMac;

    private byte[] issuerSeal = {};

    /** Creates a verifier of tokens, for one thread. */
    Jwt(Access access) {
        this.access = access;
    }

    /**
     * Returns the key with which a user's JWTs are signed; its UTF-8 bytes are the HMAC key. Empty if not all nodes
     * have the user's credential.
     */
    public static Optional<String> key(String user, Access access) {
        return access.sign(user, KEY_LABEL).map(Jwt::key);
    }

    private static String key(byte[] seal) {
        // Derive the key with another HMAC, because the signature is empty on a node without authentication, and an
        // HMAC key must not be empty.
        return encode(mac(KEY_LABEL).doFinal(seal));
    }

    /**
     * Returns true if the text is a JWT with the algorithm HS256. That excludes the tokens of identity providers, which
     * sign with asymmetric keys.
     */
    public static boolean isOne(String text) {
        if (!hasThreeParts(text)) {
            return false;
        }
        String header = text.substring(0, text.indexOf('.'));
        try {
            return USUAL_HEADERS.contains(header)
                    || ALGORITHM.equals(decode(header).any("alg"));
        } catch (BadFrameException garbled) {
            return false;
        }
    }

    /** Returns true if the text has the form of any JWT. The gateway's original token format has two parts. */
    static boolean hasThreeParts(String text) {
        int second = text.indexOf('.', text.indexOf('.') + 1);
        return second >= 0 && text.indexOf('.', second + 1) < 0;
    }

    /** Signs a token with the rights of its maker, as a backend could. */
    public static Optional<String> sign(Token token, Access access) {
        List<JsonObject> grants = token.grants().stream().map(Jwt::json).toList();
        return sign(token, JsonObject.of("grants", new JsonArray(grants)), access);
    }

    /**
     * Signs a {@linkplain Token#isUniform uniform} token, which may have the rights of another user. It lists its keys
     * once for all topics.
     */
    static Optional<String> signUniform(Token token, Access access) {
        JsonObject claims = json(token.grants().getFirst())
                .put(
                        "topics",
                        new JsonArray(token.grants().stream().map(Grant::topic).toList()))
                .put("user", token.user())
                .put(ACCOUNT, token.account());
        claims.remove("topic");
        return sign(token, claims, access);
    }

    private static Optional<String> sign(Token token, JsonObject claims, Access access) {
        claims.put("iss", token.maker())
                .put("iat", token.issuedMs() / 1000.0)
                .put("exp", token.untilMs() / 1000.0)
                .put(Token.KNOWN_REVOCATION, token.knownRevocationMs());
        Stamp stamp = token.stamp();
        if (stamp != null) {
            claims.put(Stamp.FIELD, stamp.text());
        }
        if (!token.name().isEmpty()) {
            claims.put("sub", token.name()).put("rate", token.rate());
        }
        if (!token.data().equals(Token.NO_DATA)) {
            claims.put("data", new JsonObject(token.data()));
        }
        String signed = HEADER + "." + encode(claims);
        return access.sign(token.maker(), claims.containsKey(ACCOUNT) ? NODE_KEY_LABEL : KEY_LABEL)
                .map(seal -> signed + "." + new String(new Jwt(access).signatureWith(seal, signed), US_ASCII));
    }

    private static JsonObject json(Grant grant) {
        String access = grant.appends() ? "append" : !grant.writes() ? "read" : grant.reads() ? "all" : "write";
        JsonObject json = JsonObject.of("topic", grant.topic(), "access", access);
        if (grant.keys() != null) {
            JsonArray keys = new JsonArray();
            for (ByteBuffer key : grant.keys().keys()) {
                String text = Grant.text(key);
                if (Grant.isText(key)) {
                    keys.add(text.endsWith("*") ? JsonObject.of("key", text) : text);
                } else {
                    keys.add(JsonObject.of("base64", Grant.base64(key)));
                }
            }
            Grant.texts(grant.keys().beginnings()).forEach(prefix -> keys.add(prefix + "*"));
            json.put("keys", keys);
        }
        if (!grant.groups().isEmpty()) {
            json.put("groups", new JsonArray(grant.groups()));
        }
        return json;
    }

    /**
     * Verifies and parses a text for which {@link #isOne} is true. It does not check the expiry time.
     *
     * @return empty if the signature is wrong
     * @throws BadFrameException if a claim is invalid
     */
    Optional<Token> open(String text, long nowMs) {
        return verifiedClaims(text).map(claims -> claims.has(ACCOUNT) ? uniformToken(claims) : token(claims, nowMs));
    }

    /** Returns true if a key that backends can fetch has signed the text, even if its claims are invalid. */
    boolean isOwn(String text) {
        try {
            return isOne(text)
                    && verifiedClaims(text)
                            .filter(claims -> !claims.has(ACCOUNT))
                            .isPresent();
        } catch (BadFrameException garbled) {
            return false;
        }
    }

    private Optional<JsonFields> verifiedClaims(String text) {
        int dot = text.lastIndexOf('.');
        JsonFields claims = decode(text.substring(text.indexOf('.') + 1, dot));
        String issuer = claims.text("iss");
        byte[] given = text.substring(dot + 1).getBytes(US_ASCII);
        Predicate<byte[]> isRight = seal -> MessageDigest.isEqual(signatureWith(seal, text.substring(0, dot)), given);
        byte[] label = claims.has(ACCOUNT) ? NODE_KEY_LABEL : KEY_LABEL;
        return access.sign(issuer, label).filter(isRight).isPresent()
                        || access.matchesAcceptedSecret(Optional.of(issuer), label, isRight)
                ? Optional.of(claims)
                : Optional.empty();
    }

    private Token token(JsonFields claims, long nowMs) {
        String issuer = claims.text("iss");
        long issuedMs = timeMs(claims, "iat");
        long untilMs = timeMs(claims, "exp");
        if (Math.max(issuedMs, claims.has("nbf") ? timeMs(claims, "nbf") : 0) > nowMs + MAX_SKEW_MS) {
            throw new BadFrameException(
                    "\"iat\" or \"nbf\" is in the future; they count seconds, and the clocks must agree");
        }
        if (untilMs - issuedMs > TimeUnit.SECONDS.toMillis(Token.MAX_SECONDS)) {
            throw new BadFrameException("\"exp\" may be at most " + Token.MAX_SECONDS + " seconds after \"iat\"");
        }
        Object subject = claims.any("sub");
        String name = subject == null
                ? ""
                : ClientFrames.name(JsonFields.isNumber(subject) ? subject.toString() : claims.text("sub"));
        boolean isFromNode = claims.has(Token.KNOWN_REVOCATION);
        List<Grant> grants = TokenRequest.grants(claims, isFromNode);
        if (!isFromNode) {
            TokenRequest.checkTenants(grants, access);
        }
        return new Token(
                issuer,
                issuer,
                name,
                Math.min(issuedMs, nowMs),
                untilMs,
                grants,
                TokenRequest.data(claims),
                TokenRequest.rate(claims, name),
                claims.any(Token.KNOWN_REVOCATION) instanceof Number known ? known.longValue() : Token.UNKNOWN,
                Stamp.parse(claims.any(Stamp.FIELD)),
                "");
    }

    /** A node has checked the request for this token, so its claims need no further checks. */
    private static Token uniformToken(JsonFields claims) {
        return new Token(
                claims.text("iss"),
                claims.text("user"),
                "",
                timeMs(claims, "iat"),
                timeMs(claims, "exp"),
                TokenRequest.issuedGrants(claims),
                TokenRequest.data(claims),
                0,
                claims.number(Token.KNOWN_REVOCATION),
                Stamp.parse(claims.any(Stamp.FIELD)),
                claims.text(ACCOUNT));
    }

    private static long timeMs(JsonFields claims, String name) {
        if (claims.any(name) instanceof Number seconds && seconds.doubleValue() >= 0) {
            return Math.round(seconds.doubleValue() * 1000);
        }
        throw new BadFrameException("\"" + name + "\" must be a time in seconds since 1970");
    }

    private byte[] signatureWith(byte[] seal, String signed) {
        return BASE64.encode(macOf(seal).doFinal(signed.getBytes(UTF_8)));
    }

    private Mac macOf(byte[] seal) {
        if (issuerMac == null || !MessageDigest.isEqual(seal, issuerSeal)) {
            issuerMac = mac(key(seal).getBytes(UTF_8));
            issuerSeal = seal;
        }
        return issuerMac;
    }

    private static Mac mac(byte[] key) {
        try {
            Mac mac = Mac.getInstance(MAC);
            mac.init(new SecretKeySpec(key, MAC));
            return mac;
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("every JVM has " + MAC, missing);
        }
    }

    private static String encode(JsonObject json) {
        return encode(json.toBuffer().getBytes());
    }

    private static String encode(byte[] bytes) {
        return BASE64.encodeToString(bytes);
    }

    private static JsonFields decode(String part) {
        try {
            String json = new String(Base64.getUrlDecoder().decode(part), UTF_8);
            return JsonFields.parse(json.stripLeading().startsWith("{") ? json : "");
        } catch (IllegalArgumentException notBase64) {
            throw new BadFrameException("a part of it is not Base64");
        }
    }
}
