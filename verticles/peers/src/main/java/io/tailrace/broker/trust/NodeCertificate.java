// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.trust;

import io.tailrace.protocol.tls.Der;
import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import javax.security.auth.x500.X500Principal;

/**
 * A private key and a self-signed certificate whose subject is a {@link KeyProof}. Both are generated at each start,
 * and never stored. Peers check only the proof, so the certificate has no authority and does not expire.
 */
record NodeCertificate(PrivateKey key, X509Certificate certificate) {

    private static final String NAME_BEGINS = "CN=";

    private static final int INTEGER = 0x02;
    private static final int BIT_STRING = 0x03;
    private static final int OBJECT_ID = 0x06;
    private static final int GENERALIZED_TIME = 0x18;
    private static final int SEQUENCE = 0x30;
    private static final int VERSION = 0xa0;

    /** 1.2.840.10045.4.3.2, ecdsa-with-SHA256. */
    private static final byte[] ECDSA = {0x2a, (byte) 0x86, 0x48, (byte) 0xce, 0x3d, 0x04, 0x03, 0x02};

    static NodeCertificate make(KeyProof proof) {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"));
            KeyPair pair = generator.generateKeyPair();
            byte[] algorithm = Der.encode(SEQUENCE, Der.encode(OBJECT_ID, ECDSA));
            byte[] name = new X500Principal(NAME_BEGINS + proof.of(pair.getPublic())).getEncoded();
            byte[] content = Der.encode(
                    SEQUENCE,
                    Der.encode(VERSION, Der.encode(INTEGER, new byte[] {2})), // X.509 version 3
                    Der.encode(INTEGER, BigInteger.ONE.toByteArray()),
                    algorithm,
                    name,
                    Der.encode(SEQUENCE, time("20000101000000Z"), time("99991231235959Z")),
                    name,
                    pair.getPublic().getEncoded());
            Signature signature = Signature.getInstance("SHA256withECDSA");
            signature.initSign(pair.getPrivate());
            signature.update(content);
            byte[] whole = Der.encode(
                    SEQUENCE,
                    content,
                    algorithm,
                    Der.encode(BIT_STRING, new byte[] {0}, signature.sign())); // 0 bits unused
            return new NodeCertificate(pair.getPrivate(), (X509Certificate)
                    CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(whole)));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM makes no certificates", e);
        }
    }

    /** Returns true if the certificate proves that its owner knows the secret. */
    static boolean isProved(X509Certificate shown, KeyProof proof) {
        String name = shown.getSubjectX500Principal().getName();
        return name.startsWith(NAME_BEGINS) && proof.isOf(shown.getPublicKey(), name.substring(NAME_BEGINS.length()));
    }

    private static byte[] time(String text) {
        return Der.encode(GENERALIZED_TIME, text.getBytes(StandardCharsets.US_ASCII));
    }
}
