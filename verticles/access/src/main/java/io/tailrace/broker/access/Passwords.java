// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import io.tailrace.cluster.metadata.MetadataView;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.internals.ScramCredentialUtils;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;

/**
 * Verifies passwords against the SCRAM credentials in the cluster's metadata and, for PLAIN, against the users in this
 * node's configuration.
 *
 * @param configured returns the configured passwords by user, which may change while the node runs
 */
record Passwords(MetadataView metadata, Supplier<Map<String, String>> configured) {

    /** The delay before a refusal, which slows down guessing. Kafka's {@code connection.failed.authentication.delay.ms}. */
    static final long REFUSAL_DELAY_MS = 100;

    private static final String MAC_ALGORITHM = "HmacSHA256";

    Optional<ScramCredential> scram(String user, ScramMechanism mechanism) {
        return Optional.ofNullable(metadata.image()
                        .access()
                        .credentials()
                        .getOrDefault(user, Map.of())
                        .get(mechanism.mechanismName()))
                .map(ScramCredentialUtils::credentialFromString);
    }

    /**
     * Returns a MAC of the text, keyed with the user's stored credential. Returns empty for a user without one, or one
     * in this node's configuration.
     *
     * @param secret the cluster's secret, which prevents offline guessing of the password from a MAC
     */
    Optional<byte[]> seal(String user, byte[] secret, byte[] text) {
        return Arrays.stream(ScramMechanism.values())
                .flatMap(mechanism -> scram(user, mechanism).stream())
                .findFirst()
                .filter(kept -> !configured.get().containsKey(user))
                .map(kept -> {
                    try {
                        Mac mac = Mac.getInstance(MAC_ALGORITHM);
                        mac.init(new SecretKeySpec(kept.serverKey(), MAC_ALGORITHM));
                        mac.update(secret);
                        return mac.doFinal(text);
                    } catch (GeneralSecurityException missing) {
                        throw new IllegalStateException("every JVM has " + MAC_ALGORITHM, missing);
                    }
                });
    }

    /** Verifies a password. It takes milliseconds of CPU, so do not call it on an event loop. */
    boolean matches(String user, String password) {
        String known = configured.get().get(user);
        if (known != null) {
            return MessageDigest.isEqual(bytes(known), bytes(password));
        }
        for (ScramMechanism mechanism : ScramMechanism.values()) {
            Optional<ScramCredential> credential = scram(user, mechanism);
            if (credential.isPresent()) {
                return matches(credential.get(), mechanism, password);
            }
        }
        return false;
    }

    private static boolean matches(ScramCredential credential, ScramMechanism mechanism, String password) {
        try {
            ScramFormatter formatter = new ScramFormatter(mechanism);
            byte[] salted = formatter.saltedPassword(password, credential.salt(), credential.iterations());
            return MessageDigest.isEqual(formatter.storedKey(formatter.clientKey(salted)), credential.storedKey());
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("the JVM lacks " + mechanism.macAlgorithm(), missing);
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** Omits the passwords. */
    @Override
    public String toString() {
        return "Passwords" + configured.get().keySet();
    }
}
