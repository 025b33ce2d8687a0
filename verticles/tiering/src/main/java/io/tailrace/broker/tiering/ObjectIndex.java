// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.broker.store.DamagedObjectException;
import io.tailrace.cluster.metadata.MetadataFormatException;
import io.tailrace.cluster.metadata.RemoteSpan;
import io.tailrace.cluster.metadata.codec.RemoteLogCodec;
import io.tailrace.log.txn.AbortedTransaction;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The index that is stored at the end of each remote object. docs/storage-format.md describes its format.
 *
 * @param maxTimestampMs the greatest timestamp in the object, or the time of the upload if no batch has one
 * @param aborted the aborted transactions that overlap the object, sorted by first offset
 * @param siblings the earlier spans that were merged with this object when it was added to the log, in offset order
 */
record ObjectIndex(
        long startOffset,
        long maxTimestampMs,
        List<Block> blocks,
        List<AbortedTransaction> aborted,
        List<RemoteSpan> siblings) {
    private static final byte VERSION = 1;
    private static final int HEADER_BYTES = 25;
    private static final int BLOCK_BYTES = 24;
    private static final int ABORTED_BYTES = 24;

    /** A range of an object that consists of whole batches. It is the smallest unit that is downloaded and cached. */
    record Block(int position, int bytes, int crc, long endOffset, long maxTimestampMs) {
        int endPosition() {
            return position + bytes;
        }
    }

    static int crc(byte[] bytes, int from, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, from, length);
        return (int) crc.getValue();
    }

    /** Returns the span of the given merge level that ends with this object. A span of level 0 is this object alone. */
    RemoteSpan span(RemoteSpan.ObjectRef object, int level) {
        List<RemoteSpan> parts = new ArrayList<>(siblings);
        parts.removeIf(sibling -> sibling.level() >= level);
        parts.add(new RemoteSpan(
                0, startOffset, blocks.getLast().endOffset(), object.recordBytes(), maxTimestampMs, object));
        return RemoteSpan.of(level, parts);
    }

    /** Splits a merged span into the spans one level below it. This index must belong to the merged span's last object. */
    List<RemoteSpan> members(RemoteSpan group) {
        int level = group.level() - 1;
        List<RemoteSpan> members = new ArrayList<>(siblings);
        members.removeIf(sibling -> sibling.level() != level);
        members.add(span(group.object(), level));
        return members;
    }

    byte[] encode() {
        byte[] spans = RemoteLogCodec.encode(siblings);
        ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES
                + blocks.size() * BLOCK_BYTES
                + aborted.size() * ABORTED_BYTES
                + spans.length
                + Integer.BYTES);
        out.put(VERSION).putLong(startOffset).putLong(maxTimestampMs).putInt(blocks.size());
        blocks.forEach(it ->
                out.putInt(it.bytes()).putInt(it.crc()).putLong(it.endOffset()).putLong(it.maxTimestampMs()));
        out.putInt(aborted.size());
        aborted.forEach(
                it -> out.putLong(it.producerId()).putLong(it.firstOffset()).putLong(it.lastOffset()));
        out.put(spans);
        return out.putInt(crc(out.array(), 0, out.position())).array();
    }

    static ObjectIndex decode(byte[] bytes, String object) throws IOException {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        int length = bytes.length - Integer.BYTES;
        if (length <= 0 || in.getInt(length) != crc(bytes, 0, length)) {
            throw new DamagedObjectException("the index of the object " + object + " is damaged");
        }
        try {
            if (in.get() != VERSION) {
                throw new IOException(
                        "the object " + object + " has format " + bytes[0] + ", which needs a newer release");
            }
            long startOffset = in.getLong();
            long maxTimestampMs = in.getLong();
            List<Block> blocks = new ArrayList<>();
            for (int left = in.getInt(), position = 0; left > 0; left--) {
                blocks.add(new Block(position, in.getInt(), in.getInt(), in.getLong(), in.getLong()));
                position += blocks.getLast().bytes();
            }
            List<AbortedTransaction> aborted = new ArrayList<>();
            for (int left = in.getInt(); left > 0; left--) {
                aborted.add(new AbortedTransaction(in.getLong(), in.getLong(), in.getLong(), startOffset));
            }
            return new ObjectIndex(
                    startOffset, maxTimestampMs, blocks, aborted, RemoteLogCodec.decode(bytes, in.position()));
        } catch (BufferUnderflowException | IllegalArgumentException | MetadataFormatException e) {
            throw new DamagedObjectException("the index of the object " + object + " is malformed", e);
        }
    }
}
