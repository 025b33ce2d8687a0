// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.store;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;

/**
 * A range of an encrypted object, checked and decrypted while it is read. The stream ends with the range or with the object.
 *
 * <p>A read of a damaged frame throws {@link DamagedObjectException}, and the next read continues with the next frame.
 */
public final class DecryptedRange extends InputStream {

    /** The content of one frame. Damage makes whole frames unreadable. */
    public static final int FRAME_CONTENT_BYTES = ObjectCipher.CONTENT_BYTES;

    private static final int FRAMES_PER_REQUEST = 256;

    private final ObjectStore store;
    private final String name;
    private final ObjectCipher cipher;
    private final long end;
    private final byte[] content = new byte[ObjectCipher.CONTENT_BYTES];

    private long position;
    private byte[] frames = new byte[0];
    private int nextFrameAt;
    private boolean objectEnds;
    private int contentAt;
    private int contentBytes;

    /** Position and length count bytes before encryption. */
    public DecryptedRange(ObjectStore store, StoreKey key, String name, long position, int length) {
        this.store = store;
        this.name = name;
        this.cipher = new ObjectCipher(key, name);
        this.position = position;
        this.end = position + length;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] into, int at, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        if (position >= end || (contentAt >= contentBytes && !nextFrame())) {
            return -1;
        }
        int count = (int) Math.min(Math.min(length, contentBytes - contentAt), end - position);
        System.arraycopy(content, contentAt, into, at, count);
        contentAt += count;
        position += count;
        return count;
    }

    private boolean nextFrame() throws IOException {
        long frame = position / ObjectCipher.CONTENT_BYTES;
        if (nextFrameAt == frames.length && !objectEnds) {
            long left = Math.ceilDiv(end, ObjectCipher.CONTENT_BYTES) - frame;
            int wanted = (int) Math.min(left, FRAMES_PER_REQUEST) * ObjectCipher.FRAME_BYTES;
            frames = fetch(frame, wanted);
            nextFrameAt = 0;
            objectEnds = frames.length < wanted;
        }
        if (nextFrameAt == frames.length) {
            return false;
        }
        int length = Math.min(ObjectCipher.FRAME_BYTES, frames.length - nextFrameAt);
        try {
            contentBytes = cipher.decrypt(frame, frames, nextFrameAt, length, content);
        } catch (DamagedObjectException damaged) {
            position = (frame + 1) * ObjectCipher.CONTENT_BYTES;
            throw damaged;
        } finally {
            nextFrameAt += length;
        }
        contentAt = (int) (position % ObjectCipher.CONTENT_BYTES);
        return contentAt < contentBytes;
    }

    private byte[] fetch(long frame, int length) throws IOException {
        try {
            return store.read(name, frame * ObjectCipher.FRAME_BYTES, length);
        } catch (NoSuchFileException missing) {
            position = end;
            throw new DamagedObjectException("the object " + name + " is missing", missing);
        } catch (DamagedObjectException unreadable) {
            position = (frame + length / ObjectCipher.FRAME_BYTES) * ObjectCipher.CONTENT_BYTES;
            throw unreadable;
        }
    }
}
