// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup.format;

import io.tailrace.broker.store.DamagedObjectException;
import io.tailrace.broker.store.DecryptedRange;
import io.tailrace.protocol.record.BatchLayout;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.BitSet;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * Finds the next intact batch after the damage in an extent. Positions count from the beginning of the object, before
 * encryption.
 *
 * <p>A record's value may look like a batch. So a position counts only if the lengths of the batches from there lead
 * exactly to the end of the extent, or to further damage.
 */
final class DamagedExtent {

    private static final int FRAME_BYTES = DecryptedRange.FRAME_CONTENT_BYTES;
    private static final int WINDOW_BYTES = 64 * FRAME_BYTES;

    /** The size of the header fields that identify a batch: base offset, length, leader epoch and magic byte. */
    private static final int HEAD_BYTES = RestoredBatches.PREFIX_BYTES + Integer.BYTES + 1;

    private final BackupFolder folder;
    private final Extent extent;
    private final int end;

    /**
     * The decrypted part of the object that is being searched. Consecutive windows overlap by one frame, so that each
     * batch header lies completely within one.
     */
    private final ByteBuffer window = ByteBuffer.allocate(WINDOW_BYTES + FRAME_BYTES);

    private final BitSet readableFrames = new BitSet();
    private int windowStart = -1;

    DamagedExtent(BackupFolder folder, Extent extent) {
        this.folder = folder;
        this.extent = extent;
        this.end = extent.position() + extent.bytes();
    }

    /** Returns the position of the first batch after an unreadable one, or the end of the extent. */
    int nextBatch(int unreadable, long minOffset) throws IOException {
        // If the unreadable batch has a plausible header, start the search after that batch.
        int candidate = unreadable + Math.max(1, plausibleSize(unreadable, minOffset));
        while (candidate + BatchLayout.HEADER_BYTES <= end) {
            if (!isReadable(candidate)) {
                candidate = (candidate / FRAME_BYTES + 1) * FRAME_BYTES;
                continue;
            }
            int reached = follow(candidate, minOffset);
            if (reached == end || (reached + BatchLayout.HEADER_BYTES <= end && !isReadable(reached))) {
                return candidate;
            }
            candidate++;
        }
        return end;
    }

    /** Follows a chain of plausible batch headers from a position, and returns the position where it ends. */
    private int follow(int from, long minOffset) throws IOException {
        int position = from;
        long offset = minOffset;
        for (int size = plausibleSize(position, offset); size > 0; size = plausibleSize(position, offset)) {
            offset = window.getLong(position - windowStart) + 1;
            position += size;
        }
        return position;
    }

    /** Returns the size of the batch at a position, or 0 if there is no readable and plausible header. */
    private int plausibleSize(int position, long minOffset) throws IOException {
        if (position + BatchLayout.HEADER_BYTES > end || !isReadable(position)) {
            return 0;
        }
        int at = position - windowStart;
        long baseOffset = window.getLong(at);
        long size = (long) RestoredBatches.PREFIX_BYTES + window.getInt(at + Long.BYTES);
        boolean isPlausible = window.get(at + HEAD_BYTES - 1) == RecordBatch.MAGIC_VALUE_V2
                && baseOffset >= minOffset
                && baseOffset < extent.to()
                && size >= BatchLayout.HEADER_BYTES
                && size <= end - position;
        return isPlausible ? (int) size : 0;
    }

    /** Moves the read window to this position. Returns true if a batch header can be read there. */
    private boolean isReadable(int position) throws IOException {
        if (position - position % WINDOW_BYTES != windowStart) {
            load(position - position % WINDOW_BYTES);
        }
        int at = position - windowStart;
        return readableFrames.get(at / FRAME_BYTES) && readableFrames.get((at + HEAD_BYTES - 1) / FRAME_BYTES);
    }

    private void load(int start) throws IOException {
        windowStart = start;
        int length = Math.min(window.capacity(), end - start);
        InputStream in = folder.read(extent.object(), start, length);
        readableFrames.clear();
        for (int at = 0; at < length; at += FRAME_BYTES) {
            int wanted = Math.min(FRAME_BYTES, length - at);
            readableFrames.set(at / FRAME_BYTES, readFrame(in, at, wanted));
        }
    }

    private boolean readFrame(InputStream in, int at, int length) throws IOException {
        try {
            return in.readNBytes(window.array(), at, length) == length;
        } catch (DamagedObjectException damaged) {
            return false;
        }
    }
}
