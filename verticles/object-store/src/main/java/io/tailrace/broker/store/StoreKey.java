// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.GeneralSecurityException;
import java.util.HexFormat;
import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/** The key of a set of objects. Each object is encrypted with a key of its own, derived from this one and its name. */
public final class StoreKey {

    private static final String HMAC = "HmacSHA256";
    private static final int ITERATIONS = 100_000;
    private static final int KEY_BITS = 256;
    private static final int FINGERPRINT_BYTES = 4;

    private final byte[] key;

    /** @param key 32 random bytes */
    public StoreKey(byte[] key) {
        this.key = key.clone();
    }

    /** Derives a key with PBKDF2, which is slow on purpose. */
    public static StoreKey of(String secret, String salt) {
        try {
            return new StoreKey(SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                    .generateSecret(new PBEKeySpec(secret.toCharArray(), salt.getBytes(UTF_8), ITERATIONS, KEY_BITS))
                    .getEncoded());
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("this JDK has no PBKDF2", missing);
        }
    }

    /** Eight hexadecimal digits that differ between keys, and may be public. */
    public String fingerprint() {
        return HexFormat.of().formatHex(hmac(key, "fingerprint"), 0, FINGERPRINT_BYTES);
    }

    /** A keyed hash of 32 bytes, from which the key cannot be found. */
    public byte[] hash(String text) {
        return hmac(key, text);
    }

    SecretKeySpec ofObject(String name) {
        return new SecretKeySpec(hmac(key, "object " + name), "AES");
    }

    private static byte[] hmac(byte[] key, String text) {
        try {
            Mac mac = Mac.getInstance(HMAC);
            mac.init(new SecretKeySpec(key, HMAC));
            return mac.doFinal(text.getBytes(UTF_8));
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("this JDK has no " + HMAC, missing);
        }
    }
}
