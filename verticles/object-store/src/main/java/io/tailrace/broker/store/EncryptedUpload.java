// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.store;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** Encrypts an object while it is written, in bounded memory. Must not be used after a failure. */
public final class EncryptedUpload implements ObjectStore.Upload {

    private static final int FIRST_FRAMES = 2;
    private static final int MAX_FRAMES = 64;

    private final ObjectStore.Upload upload;
    private final ObjectCipher cipher;
    private final byte[] content = new byte[ObjectCipher.CONTENT_BYTES];

    private byte[] frames = new byte[FIRST_FRAMES * ObjectCipher.FRAME_BYTES];
    private int contentBytes;
    private int frameBytes;
    private long nextFrame;

    public EncryptedUpload(ObjectStore store, StoreKey key, String name) throws IOException {
        this(store.create(name), key, name);
    }

    /** Writes to an upload that has been begun for this name. */
    public EncryptedUpload(ObjectStore.Upload upload, StoreKey key, String name) {
        this.cipher = new ObjectCipher(key, name);
        this.upload = upload;
    }

    /** The number of bytes written so far, before encryption. */
    public long position() {
        return nextFrame * ObjectCipher.CONTENT_BYTES + contentBytes;
    }

    @Override
    public void write(byte[] bytes, int length) throws IOException {
        write(ByteBuffer.wrap(bytes, 0, length));
    }

    /** Consumes the remaining bytes. */
    public void write(ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            int length = Math.min(bytes.remaining(), content.length - contentBytes);
            bytes.get(content, contentBytes, length);
            contentBytes += length;
            if (contentBytes == content.length) {
                endFrame();
            }
        }
    }

    private void endFrame() throws IOException {
        if (frameBytes == MAX_FRAMES * ObjectCipher.FRAME_BYTES) {
            upload.write(frames, frameBytes);
            frameBytes = 0;
        } else if (frameBytes == frames.length) {
            frames = Arrays.copyOf(frames, MAX_FRAMES * ObjectCipher.FRAME_BYTES);
        }
        frameBytes += cipher.encrypt(nextFrame++, content, contentBytes, frames, frameBytes);
        contentBytes = 0;
    }

    @Override
    public void finish() throws IOException {
        if (contentBytes > 0) {
            endFrame();
        }
        upload.write(frames, frameBytes);
        upload.finish();
    }

    @Override
    public void close() {
        upload.close();
    }
}
