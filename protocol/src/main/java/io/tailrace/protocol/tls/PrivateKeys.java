// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.tls;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.interfaces.RSAKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.stream.Stream;
import javax.crypto.BadPaddingException;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Converts the private keys that OpenSSL writes to plain PKCS #8, which the JVM parses. Methods throw
 * {@link IllegalArgumentException} with the cause.
 */
final class PrivateKeys {

    private static final String CONVERT = "; convert it with openssl pkcs8 -topk8 -v2 aes-256-cbc";
    private static final int MAX_ITERATIONS = 10_000_000;

    // Object identifiers in DER, from RFC 8017, 5480, 8410, 3279 and 8018.
    private static final String RSA = "2a864886f70d010101";
    private static final String EC = "2a8648ce3d0201";
    private static final String PBES2 = "2a864886f70d01050d";
    private static final String PBKDF2 = "2a864886f70d01050c";

    private static final Map<String, String> KEY_TYPES = Map.of(
            RSA,
            "RSA",
            EC,
            "EC",
            "2a864886f70d01010a",
            "RSASSA-PSS",
            "2b6570",
            "EdDSA",
            "2b6571",
            "EdDSA",
            "2a8648ce380401",
            "DSA");

    private static final Map<String, String> DIGESTS = Map.of(
            "2a864886f70d0207", "SHA1",
            "2a864886f70d0208", "SHA224",
            "2a864886f70d0209", "SHA256",
            "2a864886f70d020a", "SHA384",
            "2a864886f70d020b", "SHA512",
            "2a864886f70d020c", "SHA512/224",
            "2a864886f70d020d", "SHA512/256");

    private static final Map<String, String> SIGNATURES =
            Map.of("RSA", "SHA256withRSA", "EC", "SHA256withECDSA", "EdDSA", "EdDSA", "DSA", "SHA256withDSA");

    private enum BlockCipher {
        AES_128_CBC("608648016503040102", "AES", 16),
        AES_192_CBC("608648016503040116", "AES", 24),
        AES_256_CBC("60864801650304012a", "AES", 32),
        DES_EDE3_CBC("2a864886f70d0307", "DESede", 24);

        final String id;
        final String algorithm;
        final int keyBytes;

        BlockCipher(String id, String algorithm, int keyBytes) {
            this.id = id;
            this.algorithm = algorithm;
            this.keyBytes = keyBytes;
        }

        static BlockCipher of(String nameOrId) throws NoSuchAlgorithmException {
            return Stream.of(values())
                    .filter(it -> it.id.equals(nameOrId) || it.name().equals(nameOrId.replace('-', '_')))
                    .findFirst()
                    .orElseThrow(() -> new NoSuchAlgorithmException("the cipher is neither AES-CBC nor triple DES"));
        }

        byte[] decrypt(byte[] key, byte[] iv, byte[] encrypted) throws GeneralSecurityException {
            Cipher cipher = Cipher.getInstance(algorithm + "/CBC/PKCS5Padding");
            cipher.init(Cipher.DECRYPT_MODE, new SecretKeySpec(key, 0, keyBytes, algorithm), new IvParameterSpec(iv));
            return cipher.doFinal(encrypted);
        }
    }

    private PrivateKeys() {}

    static PrivateKey read(PemBlock block, Optional<String> password) {
        if (block.label().startsWith("OPENSSH")) {
            throw new IllegalArgumentException("the private key is for SSH; convert it with ssh-keygen -p -m PKCS8");
        }
        return read(block.decode(), block.encryption(), password);
    }

    /** @param header the result of {@link PemBlock#encryption} */
    static PrivateKey read(byte[] bytes, Optional<MatchResult> header, Optional<String> password) {
        if (header.isEmpty() && new Der(bytes).child(0).tag() == Der.INTEGER) {
            return parse(bytes);
        }
        String secret = password.orElseThrow(
                () -> new IllegalArgumentException("the private key is encrypted; set " + StoreSource.KEY_PASSWORD));
        byte[] plain;
        try {
            plain = header.isPresent() ? decryptTraditional(bytes, header.get(), secret) : decryptPkcs8(bytes, secret);
            // One in 256 wrong passwords yields a valid padding.
            if (new Der(plain).child(0).tag() != Der.INTEGER) {
                throw new BadPaddingException();
            }
        } catch (BadPaddingException | IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    StoreSource.KEY_PASSWORD + " is wrong, or the private key is damaged", e);
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalArgumentException("the private key cannot be decrypted: " + e.getMessage() + CONVERT, e);
        }
        return parse(plain);
    }

    /** Tells the formats apart by their structure, because tools mislabel them. */
    private static PrivateKey parse(byte[] bytes) {
        Der key = new Der(bytes);
        byte[] pkcs8;
        if (key.child(1).tag() == Der.SEQUENCE) {
            pkcs8 = bytes;
        } else if (key.child(1).tag() == Der.OCTET_STRING) {
            pkcs8 = wrap(EC, key.child(2).content(), bytes); // the third field of SEC 1 names the curve
        } else {
            pkcs8 = wrap(RSA, new byte[] {5, 0}, bytes); // the parameters of RSA are NULL
        }
        String type = KEY_TYPES.get(new Der(pkcs8).child(1).child(0).hex());
        if (type == null) {
            throw new IllegalArgumentException("the type of the private key is not supported; use RSA, EC or EdDSA");
        }
        try {
            return KeyFactory.getInstance(type).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException(
                    "the private key is damaged or not supported: " + e.getMessage() + CONVERT, e);
        }
    }

    private static byte[] wrap(String type, byte[] parameters, byte[] key) {
        byte[] algorithm = Der.encode(
                Der.SEQUENCE, Der.encode(Der.OBJECT_ID, HexFormat.of().parseHex(type)), parameters);
        return Der.encode(
                Der.SEQUENCE, Der.encode(Der.INTEGER, new byte[1]), algorithm, Der.encode(Der.OCTET_STRING, key));
    }

    /** Derives the cipher's key as OpenSSL's EVP_BytesToKey does, with the start of the vector as its salt. */
    private static byte[] decryptTraditional(byte[] bytes, MatchResult header, String password)
            throws GeneralSecurityException {
        BlockCipher cipher = BlockCipher.of(header.group(1));
        byte[] iv = HexFormat.of().parseHex(header.group(2));
        MessageDigest md5 = MessageDigest.getInstance("MD5");
        ByteArrayOutputStream key = new ByteArrayOutputStream();
        byte[] last = {};
        while (key.size() < cipher.keyBytes) {
            md5.update(last);
            md5.update(password.getBytes(UTF_8));
            last = md5.digest(Arrays.copyOf(iv, 8));
            key.writeBytes(last);
        }
        return cipher.decrypt(key.toByteArray(), iv, bytes);
    }

    /** The JVM's own PBES2 lacks triple DES, which {@code openssl req} of OpenSSL 3.0 uses. */
    private static byte[] decryptPkcs8(byte[] bytes, String password) throws GeneralSecurityException, IOException {
        Der scheme = new Der(bytes).child(0);
        if (!scheme.child(0).hex().equals(PBES2)) {
            EncryptedPrivateKeyInfo key = new EncryptedPrivateKeyInfo(bytes);
            Cipher cipher = Cipher.getInstance(key.getAlgName());
            cipher.init(
                    Cipher.DECRYPT_MODE,
                    SecretKeyFactory.getInstance(key.getAlgName())
                            .generateSecret(new PBEKeySpec(password.toCharArray())),
                    key.getAlgParameters());
            return cipher.doFinal(key.getEncryptedData());
        }
        Der derivation = scheme.child(1).child(0);
        Der encryption = scheme.child(1).child(1);
        if (!derivation.child(0).hex().equals(PBKDF2)) {
            throw new NoSuchAlgorithmException("it uses scrypt or another function than PBKDF2");
        }
        Der parameters = derivation.child(1);
        String digest = parameters.children().stream()
                .filter(it -> it.tag() == Der.SEQUENCE)
                .map(it -> DIGESTS.getOrDefault(it.child(0).hex(), "Unknown"))
                .findFirst()
                .orElse("SHA1");
        int iterations = Integer.parseInt(parameters.child(1).hex(), 16);
        if (iterations > MAX_ITERATIONS) {
            throw new InvalidKeySpecException("it needs more than " + MAX_ITERATIONS + " iterations");
        }
        BlockCipher cipher = BlockCipher.of(encryption.child(0).hex());
        PBEKeySpec spec =
                new PBEKeySpec(password.toCharArray(), parameters.child(0).content(), iterations, 8 * cipher.keyBytes);
        byte[] key = SecretKeyFactory.getInstance("PBKDF2WithHmac" + digest)
                .generateSecret(spec)
                .getEncoded();
        return cipher.decrypt(
                key, encryption.child(1).content(), new Der(bytes).child(1).content());
    }

    /** Returns true if the keys form a pair. Key stores do not check this, and every handshake would fail. */
    static boolean matches(PrivateKey key, PublicKey shown) {
        if (!key.getAlgorithm().equals(shown.getAlgorithm())
                || (key instanceof RSAKey own
                        && shown instanceof RSAKey other
                        && !own.getModulus().equals(other.getModulus()))) {
            return false;
        }
        String algorithm = SIGNATURES.get(key.getAlgorithm());
        if (algorithm == null) {
            return true;
        }
        Signature signature;
        byte[] signed;
        try {
            signature = Signature.getInstance(algorithm);
            signature.initSign(key);
            signature.update((byte) 1);
            signed = signature.sign();
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException("the private key cannot sign: " + e.getMessage(), e);
        }
        try {
            signature.initVerify(shown);
            signature.update((byte) 1);
            return signature.verify(signed);
        } catch (GeneralSecurityException otherCurve) {
            return false;
        }
    }
}
