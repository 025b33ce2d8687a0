// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.json.JsonObject;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** Signs the tokens of the subscribers. NATS has its own algorithm name, which JOSE libraries do not know. */
final class Jwt {

    private static final Duration LIFETIME = Duration.ofHours(12);

    interface Signer {
        byte[] sign(byte[] content) throws GeneralSecurityException;
    }

    private Jwt() {}

    static String hs256(JsonObject claims, String secret) {
        return sign("HS256", claims, content -> {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(secret.getBytes(UTF_8), mac.getAlgorithm()));
            return mac.doFinal(content);
        });
    }

    static String sign(String algorithm, JsonObject claims, Signer signer) {
        long nowS = Instant.now().getEpochSecond();
        JsonObject timed = claims.copy().put("iat", nowS).put("exp", nowS + LIFETIME.toSeconds());
        String content = encode(JsonObject.of("typ", "JWT", "alg", algorithm)) + "." + encode(timed);
        try {
            return content + "." + encode(signer.sign(content.getBytes(UTF_8)));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK cannot sign with " + algorithm, e);
        }
    }

    private static String encode(JsonObject json) {
        return encode(json.encode().getBytes(UTF_8));
    }

    private static String encode(byte[] bytes) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }
}
