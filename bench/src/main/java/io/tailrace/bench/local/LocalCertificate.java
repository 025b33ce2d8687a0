// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.local;

import io.tailrace.bench.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import javax.net.ssl.TrustManagerFactory;

/**
 * A self-signed certificate for loopback, with a P-256 key.
 *
 * @param store a PKCS12 file with the key and the certificate
 * @param pem the same as PEM
 * @param trusted trusts only this certificate
 */
public record LocalCertificate(Path store, Path pem, TrustManagerFactory trusted) {
    private static final String PASSWORD = "bench-only";
    private static final String ALIAS = "bench";

    /** Returns the certificate that is stored in {@code folder}, and creates it if it is missing. */
    public static LocalCertificate in(Path folder) throws IOException, InterruptedException {
        Path store = folder.resolve("tls.p12");
        if (!Files.exists(store)) {
            List<String> command = new ArrayList<>(List.of(
                    Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                    "-genkeypair",
                    "-alias",
                    ALIAS));
            String names = "SAN=dns:localhost,ip:" + Layout.HOST + ",ip:" + Layout.RELAY_HOST;
            command.addAll(
                    List.of("-keyalg", "EC", "-groupname", "secp256r1", "-dname", "CN=localhost", "-ext", names));
            command.addAll(List.of("-keystore", store.toString(), "-storetype", "PKCS12", "-storepass", PASSWORD));
            Programs.run(command.toArray(String[]::new));
        }
        try {
            KeyStore keys = KeyStore.getInstance(store.toFile(), PASSWORD.toCharArray());
            String pem = toPem(
                            "PRIVATE KEY",
                            keys.getKey(ALIAS, PASSWORD.toCharArray()).getEncoded())
                    + toPem("CERTIFICATE", keys.getCertificate(ALIAS).getEncoded());
            TrustManagerFactory trusted = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trusted.init(keys);
            return new LocalCertificate(store, Files.writeString(folder.resolve("tls.pem"), pem), trusted);
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot read " + store, e);
        }
    }

    private static String toPem(String type, byte[] bytes) {
        return "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n"
                .formatted(type, Base64.getMimeEncoder().encodeToString(bytes));
    }

    /** Returns Kafka's settings for a {@code keystore} or {@code truststore} with this certificate. */
    public Map<String, String> settings(String kind) {
        String prefix = "ssl." + kind;
        return Map.of(
                prefix + ".type", "PKCS12", prefix + ".location", store.toString(), prefix + ".password", PASSWORD);
    }
}
