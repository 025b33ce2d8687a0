// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import io.tailrace.support.Command;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/** Creates keys and certificates with the JDK's keytool, as an operator would. */
public final class Certificates {

    public static final String PASSWORD = "changeit";

    private final Path dir;

    public Certificates(Path dir) {
        this.dir = dir;
    }

    /** Returns a key store with a new key and its self-signed certificate. */
    public Path identity(String name) throws Exception {
        return identity(name, 0, "ip:127.0.0.1");
    }

    /** Returns a store whose certificate was issued {@code ageDays} ago, for 90 days. */
    public Path identity(String name, int ageDays, String subjectName) throws Exception {
        Path store = dir.resolve(name + ".p12");
        keytool(
                "-genkeypair",
                "-alias",
                name,
                "-startdate",
                "-" + ageDays + "d",
                "-keyalg",
                "EC",
                "-dname",
                "CN=" + name,
                "-ext",
                "san=" + subjectName,
                store);
        return store;
    }

    /** Returns an identity that may also sign certificates. */
    Path authority(String name) throws Exception {
        Path store = dir.resolve(name + ".p12");
        keytool(
                "-genkeypair",
                "-alias",
                name,
                "-keyalg",
                "EC",
                "-dname",
                "CN=" + name,
                "-ext",
                "san=ip:127.0.0.1",
                "-ext",
                "bc=ca:true",
                store);
        return store;
    }

    /** Returns a store with a new key, whose certificate an {@link #authority} has signed for this many more seconds. */
    Path signedBy(String authority, String name, int seconds) throws Exception {
        Path store = Files.copy(dir.resolve(authority + ".p12"), dir.resolve(name + ".p12"));
        keytool(
                "-genkeypair",
                "-alias",
                name,
                "-signer",
                authority,
                "-startdate",
                "-24H+" + seconds + "S",
                "-validity",
                "1",
                "-keyalg",
                "EC",
                "-dname",
                "CN=" + name,
                store);
        KeyStore both = KeyStore.getInstance(store.toFile(), PASSWORD.toCharArray());
        both.deleteEntry(authority);
        try (OutputStream file = Files.newOutputStream(store)) {
            both.store(file, PASSWORD.toCharArray());
        }
        return store;
    }

    /** Returns the key and then the certificate as PEM, as programs that renew certificates write them. */
    static String pem(Path identity) throws Exception {
        KeyStore store = KeyStore.getInstance(identity.toFile(), PASSWORD.toCharArray());
        String alias = store.aliases().nextElement();
        return pem("PRIVATE KEY", store.getKey(alias, PASSWORD.toCharArray()).getEncoded())
                + pem("CERTIFICATE", store.getCertificate(alias).getEncoded());
    }

    private static String pem(String what, byte[] bytes) {
        return "-----BEGIN " + what + "-----\n" + Base64.getMimeEncoder().encodeToString(bytes) + "\n-----END " + what
                + "-----\n";
    }

    /** Returns a trust store with the certificates of these identities. */
    public Path trusting(String name, Path... identities) throws Exception {
        Path store = dir.resolve(name + ".p12");
        KeyStore trusted = KeyStore.getInstance("PKCS12");
        trusted.load(null, null);
        for (Path identity : identities) {
            String alias = identity.getFileName().toString().replace(".p12", "");
            KeyStore own = KeyStore.getInstance(identity.toFile(), PASSWORD.toCharArray());
            trusted.setCertificateEntry(alias, own.getCertificate(alias));
        }
        try (OutputStream file = Files.newOutputStream(store)) {
            trusted.store(file, PASSWORD.toCharArray());
        }
        return store;
    }

    private static void keytool(Object... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
        command.addAll(List.of("-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC"));
        for (int i = 0; i < arguments.length - 1; i++) {
            command.add((String) arguments[i]);
        }
        command.addAll(List.of(
                "-keystore",
                arguments[arguments.length - 1].toString(),
                "-storetype",
                "PKCS12",
                "-storepass",
                PASSWORD));
        Command.of(command).run().assertSuccess();
    }
}
