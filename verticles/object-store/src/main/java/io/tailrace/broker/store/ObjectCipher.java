// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.store;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * AES-256-GCM over the frames of one object. A frame has 16 KiB of content, the last one fewer, and then a tag of 16 bytes.
 *
 * <p>The nonce is the number of the frame. That is safe because the key depends on the object's name, and a name always has the same content.
 */
final class ObjectCipher {

    static final int CONTENT_BYTES = 16 << 10;
    static final int TAG_BYTES = 16;
    static final int FRAME_BYTES = CONTENT_BYTES + TAG_BYTES;

    private static final int NONCE_BYTES = 12;

    private final String name;
    private final SecretKeySpec key;
    private final Cipher cipher;

    ObjectCipher(StoreKey storeKey, String name) {
        this.name = name;
        this.key = storeKey.ofObject(name);
        try {
            this.cipher = Cipher.getInstance("AES/GCM/NoPadding");
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("this JDK has no AES-GCM", missing);
        }
    }

    /** Returns the number of bytes put into {@code out}. */
    int encrypt(long frame, byte[] content, int length, byte[] out, int at) {
        try {
            cipher.init(Cipher.ENCRYPT_MODE, key, nonce(frame));
            return cipher.doFinal(content, 0, length, out, at);
        } catch (GeneralSecurityException bug) {
            throw new IllegalStateException("cannot encrypt " + name, bug);
        }
    }

    /** Returns the number of bytes put into {@code content}. */
    int decrypt(long frame, byte[] in, int at, int length, byte[] content) throws IOException {
        try {
            if (length <= TAG_BYTES) {
                throw new AEADBadTagException("the frame has no content");
            }
            cipher.init(Cipher.DECRYPT_MODE, key, nonce(frame));
            return cipher.doFinal(in, at, length, content, 0);
        } catch (GeneralSecurityException wrong) {
            throw new DamagedObjectException(
                    "the object " + name + " is damaged near byte " + frame * FRAME_BYTES, wrong);
        }
    }

    private static GCMParameterSpec nonce(long frame) {
        byte[] nonce = ByteBuffer.allocate(NONCE_BYTES).putInt(0).putLong(frame).array();
        return new GCMParameterSpec(TAG_BYTES * Byte.SIZE, nonce);
    }
}
