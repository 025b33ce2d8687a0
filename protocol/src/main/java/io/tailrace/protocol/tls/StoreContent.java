// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.PrivateKey;
import java.security.UnrecoverableKeyException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The keys and certificates of a source. The content of each file tells its format: PEM, DER, JKS or PKCS12. */
final class StoreContent {

    private static final Set<String> DETECTED_TYPES = Set.of("JKS", "PKCS12", "PEM");

    /** Matches the magic number of JKS, or a sequence that begins with the version of PKCS12. */
    private static final Pattern KEY_STORE = Pattern.compile("(?s)\\xFE\\xED\\xFE\\xED|0.{1,5}\\x02\\x01\\x030");

    /** Matches a sequence that is long, or begins with a version. No text in ASCII or UTF-8 begins like that. */
    private static final Pattern DER = Pattern.compile("(?s)0([\\x80-\\x83]|.\\x02\\x01)");

    final List<PrivateKey> keys = new ArrayList<>();
    final Set<X509Certificate> certificates = new LinkedHashSet<>();

    /** Describes each block of PEM that was skipped. Kafka skips them too, so such files are in use. */
    final List<String> damage = new ArrayList<>();

    /** Null unless the source is a key store of the JVM. The collections are then empty. */
    @Nullable
    KeyStore store;

    private final StoreSource source;
    private final boolean wantsKeys;

    /** @throws IllegalArgumentException with the file and the cause */
    StoreContent(StoreSource source, boolean wantsKeys) {
        this.source = source;
        this.wantsKeys = wantsKeys;
        for (StoreSource.Part part : source.parts()) {
            try {
                read(part);
            } catch (CertificateException e) {
                throw new IllegalArgumentException(part + ": a certificate is damaged: " + e.getMessage(), e);
            } catch (GeneralSecurityException | RuntimeException e) {
                // The JVM's parsers throw various unchecked exceptions for damaged input.
                throw new IllegalArgumentException(part + ": " + e.getMessage(), e);
            }
        }
    }

    private void read(StoreSource.Part part) throws GeneralSecurityException {
        if (!DETECTED_TYPES.contains(source.type().toUpperCase(Locale.ROOT))
                || KEY_STORE.matcher(part.content()).lookingAt()) {
            store = readStore(part);
        } else if (DER.matcher(part.content()).lookingAt()) {
            readDer(part.bytes());
        } else {
            readPem(part);
        }
    }

    private KeyStore readStore(StoreSource.Part part) throws GeneralSecurityException {
        if (source.parts().size() > 1) {
            throw new KeyStoreException("only files in PEM or DER can be combined");
        }
        // The JVM's JKS and PKCS12 each read the other format too.
        KeyStore read = KeyStore.getInstance(source.type().equalsIgnoreCase("PEM") ? "JKS" : source.type());
        // Without any password, the JVM skips the encrypted certificates. A key is useless without them.
        char[] password = source.password().map(String::toCharArray).orElse(wantsKeys ? new char[0] : null);
        try {
            read.load(new ByteArrayInputStream(part.bytes()), password);
            return read;
        } catch (IOException e) {
            if (e.getCause() instanceof UnrecoverableKeyException) {
                throw new KeyStoreException(
                        source.passwordKey()
                                + (source.password().isEmpty() ? " is not set" : " is wrong, or the store is damaged"),
                        e);
            }
            throw new KeyStoreException("the store is damaged or incomplete: " + e, e);
        }
    }

    private void readDer(byte[] bytes) throws CertificateException {
        try {
            addAll(bytes);
        } catch (CertificateException e) {
            if (!wantsKeys || !keys.isEmpty()) {
                throw e;
            }
            keys.add(PrivateKeys.read(bytes, Optional.empty(), source.keyPassword()));
        }
    }

    private void readPem(StoreSource.Part part) throws CertificateException {
        List<PemBlock> blocks = PemBlock.findAll(part.content());
        if (blocks.isEmpty()) {
            throw new IllegalArgumentException(
                    part.content().isBlank()
                            ? "the file is empty"
                            : "it is neither PEM, with a line such as -----BEGIN CERTIFICATE-----, nor DER, JKS or PKCS12");
        }
        for (PemBlock block : blocks) {
            boolean isKey = block.label().endsWith("PRIVATE KEY");
            if (block.isComment() || (isKey && !wantsKeys)) {
                continue;
            }
            byte[] bytes;
            try {
                bytes = block.decode();
            } catch (IllegalArgumentException e) {
                damage.add(part + ": " + e.getMessage());
                continue;
            }
            if (isKey) {
                keys.add(PrivateKeys.read(block, source.keyPassword()));
            } else if (block.label().endsWith("CERTIFICATE")) {
                certificates.add((X509Certificate)
                        CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(bytes)));
            } else if (block.label().equals("PKCS7")) {
                addAll(bytes);
            }
        }
    }

    private void addAll(byte[] bytes) throws CertificateException {
        CertificateFactory.getInstance("X.509")
                .generateCertificates(new ByteArrayInputStream(bytes))
                .forEach(it -> certificates.add((X509Certificate) it));
    }

    /** Returns the exception for content that cannot be used. A skipped block is the likelier cause, if there is one. */
    IllegalArgumentException failure(String cause) {
        return new IllegalArgumentException(damage.isEmpty() ? source + ": " + cause : damage.get(0));
    }

    /** Returns an empty store in memory. PKCS12 would spend thousands of hashes to protect each key. */
    static KeyStore newStore() throws KeyStoreException {
        return KeyStore.Builder.newInstance("JKS", null, new KeyStore.PasswordProtection(new char[0]))
                .getKeyStore();
    }
}
