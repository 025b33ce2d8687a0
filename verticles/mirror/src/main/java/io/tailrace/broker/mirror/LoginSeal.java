// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.broker.store.StoreKey;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts the secrets among a mirror's settings, because the metadata log keeps them. It uses AES-256-GCM with a key from {@code cluster.secret}.
 *
 * <p>The nonce is a keyed hash of the value. So the same command stores the same settings, and does not restart the mirror. The key is
 * derived slowly, so {@link #seal}, {@link #reseal} and {@link #open} must not run on an event loop.
 */
final class LoginSeal {
    private static final Pattern SECRET = Pattern.compile("client\\..*\\.(jaas\\.config|password|secret|key)");
    private static final String SEALED = "sealed.";
    private static final int NONCE_BYTES = 12;
    private static final int TAG_BITS = 128;

    private final String secret;
    private final Optional<LoginSeal> accepted;
    private @Nullable StoreKey key;

    /** @param secret the value of {@code cluster.secret}; empty if it is not set */
    LoginSeal(String secret) {
        this(secret, Optional.empty());
    }

    /** @param accepted a further secret with which values may have been encrypted */
    LoginSeal(String secret, Optional<String> accepted) {
        this.secret = secret;
        this.accepted = accepted.map(LoginSeal::new);
    }

    static boolean hasSecrets(MirrorSettings settings) {
        return settings.values().keySet().stream().anyMatch(SECRET.asMatchPredicate());
    }

    boolean canSeal() {
        return !secret.isEmpty();
    }

    boolean hasAcceptedSecret() {
        return accepted.isPresent();
    }

    /** Returns the settings with the node's own secret in place of the accepted one. All other values stay. */
    MirrorSettings reseal(MirrorSettings settings) {
        Map<String, String> values = new HashMap<>(settings.values());
        values.replaceAll((key, value) -> accepted.filter(any -> key.startsWith(SEALED))
                .flatMap(it -> it.tryDecrypt(value))
                .map(this::encrypt)
                .orElse(value));
        return new MirrorSettings(values);
    }

    MirrorSettings seal(MirrorSettings settings) {
        Map<String, String> values = new HashMap<>(settings.values());
        settings.values().forEach((key, value) -> {
            if (SECRET.matcher(key).matches()) {
                values.remove(key);
                values.put(SEALED + key, encrypt(value));
            }
        });
        return new MirrorSettings(values);
    }

    MirrorSettings open(MirrorSettings settings) {
        Map<String, String> values = new HashMap<>(settings.values());
        settings.values().forEach((key, value) -> {
            if (key.startsWith(SEALED)) {
                values.put(key.substring(SEALED.length()), decrypt(value));
            }
        });
        return new MirrorSettings(values);
    }

    private String encrypt(String value) {
        try {
            byte[] nonce = Arrays.copyOf(hash("nonce " + value), NONCE_BYTES);
            byte[] sealed = cipher(Cipher.ENCRYPT_MODE, nonce).doFinal(value.getBytes(UTF_8));
            return Base64.getEncoder()
                    .encodeToString(ByteBuffer.allocate(NONCE_BYTES + sealed.length)
                            .put(nonce)
                            .put(sealed)
                            .array());
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("this JDK has no AES-GCM", missing);
        }
    }

    private String decrypt(String value) {
        return tryDecrypt(value)
                .or(() -> accepted.flatMap(it -> it.tryDecrypt(value)))
                .orElseThrow(
                        () -> new MirrorException(
                                "The login was stored with another cluster.secret. Run tailrace mirror again, with all options."));
    }

    private Optional<String> tryDecrypt(String value) {
        try {
            byte[] bytes = Base64.getDecoder().decode(value);
            Cipher cipher = cipher(Cipher.DECRYPT_MODE, Arrays.copyOf(bytes, NONCE_BYTES));
            return Optional.of(new String(cipher.doFinal(bytes, NONCE_BYTES, bytes.length - NONCE_BYTES), UTF_8));
        } catch (GeneralSecurityException | IllegalArgumentException otherSecret) {
            return Optional.empty();
        }
    }

    private Cipher cipher(int mode, byte[] nonce) throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(mode, new SecretKeySpec(hash("key"), "AES"), new GCMParameterSpec(TAG_BITS, nonce));
        return cipher;
    }

    private synchronized byte[] hash(String text) {
        if (key == null) {
            key = StoreKey.of(secret, "tailrace mirror login");
        }
        return key.hash(text);
    }
}
