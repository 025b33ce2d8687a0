// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.trust;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.PublicKey;
import java.util.HexFormat;
import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Proves that the owner of a public key knows the cluster's secret: an HMAC-SHA256 over the key.
 *
 * <p>A server shows its certificate to every peer. So the HMAC's key is derived slowly (PBKDF2), which resists guessing a weak
 * secret.
 */
final class KeyProof {

    /** The same iteration count as SCRAM's default. */
    private static final int ROUNDS = 4_096;

    private static final int KEY_BITS = 256;
    private static final byte[] SALT = "tailrace node certificate 1".getBytes(StandardCharsets.UTF_8);
    private static final String ALGORITHM = "HmacSHA256";

    private final SecretKeySpec key;

    KeyProof(String secret) {
        PBEKeySpec spec = new PBEKeySpec(secret.toCharArray(), SALT, ROUNDS, KEY_BITS);
        try {
            key = new SecretKeySpec(
                    SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                            .generateSecret(spec)
                            .getEncoded(),
                    ALGORITHM);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JDK has PBKDF2", e);
        } finally {
            spec.clearPassword();
        }
    }

    /** Returns the proof for a key, as 64 hexadecimal digits. */
    String of(PublicKey owned) {
        try {
            Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(key);
            return HexFormat.of().formatHex(mac.doFinal(owned.getEncoded()));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JDK has " + ALGORITHM, e);
        }
    }

    /** Checks a proof in constant time. */
    boolean isOf(PublicKey owned, String proofText) {
        return MessageDigest.isEqual(
                of(owned).getBytes(StandardCharsets.UTF_8), proofText.getBytes(StandardCharsets.UTF_8));
    }
}
