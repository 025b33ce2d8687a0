// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

import io.vertx.core.json.JsonObject;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.Signature;
import java.util.Arrays;

/**
 * The Ed25519 key pair of an operator or account of NATS, which issues JWTs.
 *
 * @param id the public key as an NKey
 */
record NatsKey(String id, PrivateKey secret) {

    static final int KEY_BYTES = 32;

    private static final String BASE32 = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
    private static final int CRC_POLYNOMIAL = 0x1021;

    /** @param role {@code O} for an operator, {@code A} for an account */
    static NatsKey generate(char role) throws GeneralSecurityException {
        KeyPair pair = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
        byte[] x509 = pair.getPublic().getEncoded();
        return new NatsKey(id(role, Arrays.copyOfRange(x509, x509.length - KEY_BYTES, x509.length)), pair.getPrivate());
    }

    /** Encodes a public key as an NKey: a byte for the role, the key, and their CRC-16/XMODEM, all in Base32. */
    static String id(char role, byte[] publicKey) {
        ByteBuffer bytes = ByteBuffer.allocate(1 + KEY_BYTES + Short.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        bytes.put((byte) (BASE32.indexOf(role) << 3)).put(publicKey);
        int crc = 0;
        for (int bit = 0; bit < 8 * bytes.position(); bit++) {
            int carry = ((crc >> 15) ^ (bytes.get(bit / 8) >> (7 - bit % 8))) & 1;
            crc = (crc << 1) ^ (carry * CRC_POLYNOMIAL);
        }
        BigInteger all = new BigInteger(1, bytes.putShort((short) crc).array());
        StringBuilder text = new StringBuilder();
        for (int shift = 8 * bytes.capacity() - 5; shift >= 0; shift -= 5) {
            text.append(BASE32.charAt(all.shiftRight(shift).intValue() & 31));
        }
        return text.toString();
    }

    /** Returns the JWT of an operator, account or user. */
    String issue(String type, String subject, JsonObject claims) {
        JsonObject nats = claims.copy().put("type", type).put("version", 2);
        return Jwt.sign("ed25519-nkey", JsonObject.of("iss", id, "sub", subject, "nats", nats), content -> {
            Signature signature = Signature.getInstance("Ed25519");
            signature.initSign(secret);
            signature.update(content);
            return signature.sign();
        });
    }
}
