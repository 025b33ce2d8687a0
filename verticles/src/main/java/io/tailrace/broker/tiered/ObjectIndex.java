// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiered;

import io.tailrace.broker.backup.store.DamagedObjectException;
import io.tailrace.cluster.metadata.MetadataFormatException;
import io.tailrace.cluster.metadata.RemoteSpan;
import io.tailrace.cluster.metadata.codec.RemoteLogCodec;
import io.tailrace.log.txn.AbortedTransaction;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The index at the end of an object; docs/storage-format.md has its bytes.
 *
 * @param maxTimestampMs as in {@link RemoteSpan}
 * @param aborted the aborted transactions that overlap the object, by first offset
 * @param siblings the earlier members of the groups that this object completes, in offset order
 */
record ObjectIndex(
        long startOffset,
        long maxTimestampMs,
        List<Block> blocks,
        List<AbortedTransaction> aborted,
        List<RemoteSpan> siblings) {
    private static final byte VERSION = 1;
    private static final int HEADER_BYTES = 25;
    private static final int BLOCK_BYTES = 20;
    private static final int ABORTED_BYTES = 24;

    /** Whole batches, and the unit of downloads. */
    record Block(int position, int bytes, long endOffset, long maxTimestampMs) {}

    /** Returns the span of this object alone. */
    RemoteSpan span(RemoteSpan.ObjectRef object) {
        return new RemoteSpan(
                0, startOffset, blocks.getLast().endOffset(), object.recordBytes(), maxTimestampMs, object);
    }

    /** Returns the members of a group that ends with this object. */
    List<RemoteSpan> members(RemoteSpan group) {
        int level = group.level() - 1;
        List<RemoteSpan> members = new ArrayList<>();
        List<RemoteSpan> ofLast = new ArrayList<>();
        for (RemoteSpan sibling : siblings) {
            if (sibling.level() <= level) {
                (sibling.level() == level ? members : ofLast).add(sibling);
            }
        }
        ofLast.add(span(group.object()));
        members.add(RemoteSpan.of(level, ofLast));
        return members;
    }

    byte[] encode() {
        byte[] spans = RemoteLogCodec.encode(siblings);
        ByteBuffer out = ByteBuffer.allocate(
                HEADER_BYTES + blocks.size() * BLOCK_BYTES + aborted.size() * ABORTED_BYTES + spans.length);
        out.put(VERSION).putLong(startOffset).putLong(maxTimestampMs).putInt(blocks.size());
        blocks.forEach(it -> out.putInt(it.bytes()).putLong(it.endOffset()).putLong(it.maxTimestampMs()));
        out.putInt(aborted.size());
        aborted.forEach(
                it -> out.putLong(it.producerId()).putLong(it.firstOffset()).putLong(it.lastOffset()));
        return out.put(spans).array();
    }

    static ObjectIndex decode(byte[] bytes) throws IOException {
        try {
            ByteBuffer in = ByteBuffer.wrap(bytes);
            if (in.get() != VERSION) {
                throw new IOException("an object has format " + bytes[0] + ", which needs a newer release");
            }
            long startOffset = in.getLong();
            long maxTimestampMs = in.getLong();
            List<Block> blocks = new ArrayList<>();
            for (int left = in.getInt(), position = 0; left > 0; left--) {
                blocks.add(new Block(position, in.getInt(), in.getLong(), in.getLong()));
                position += blocks.getLast().bytes();
            }
            List<AbortedTransaction> aborted = new ArrayList<>();
            for (int left = in.getInt(); left > 0; left--) {
                aborted.add(new AbortedTransaction(in.getLong(), in.getLong(), in.getLong(), startOffset));
            }
            return new ObjectIndex(
                    startOffset, maxTimestampMs, blocks, aborted, RemoteLogCodec.decode(bytes, in.position()));
        } catch (BufferUnderflowException | IllegalArgumentException | MetadataFormatException e) {
            throw new DamagedObjectException("the index of an object is malformed", e);
        }
    }
}
