// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.util.ReferenceCountUtil;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** An encoded response, as the sequence of buffers and file regions to write. Only one event loop uses it. */
final class EncodedResponse implements SliceSink {

    private final ByteBuf out;
    private final FileParts files;

    /** The finished parts. Null in the common case of a response without sliced records. */
    private @Nullable List<Object> parts;

    private @Nullable List<SlicedRecords> records;
    private int cutIndex;
    private long slicedBytes;

    /** The size of the buffer, once only the parts hold references to it; otherwise -1. */
    private int releasedSize = -1;

    EncodedResponse(ByteBuf out, FileParts files) {
        this.out = out;
        this.files = files;
    }

    /** Inserts {@code sliced} after the bytes that were written to the buffer so far. */
    void insert(SlicedRecords sliced) {
        if (records == null) {
            records = new ArrayList<>();
            parts = new ArrayList<>();
        }
        records.add(sliced);
        if (sliced.sizeInBytes() > 0) {
            cut();
            long before = slicedBytes;
            sliced.writeTo(this);
            requireSize(sliced.sizeInBytes(), slicedBytes - before);
        }
    }

    @Override
    public void bytes(ByteBuffer part) {
        if (part.hasRemaining()) {
            slicedBytes += part.remaining();
            add(Unpooled.wrappedBuffer(part));
        }
    }

    @Override
    public void file(FileChannel file, long position, long count) {
        if (count > 0) {
            slicedBytes += count;
            add(files.part(file, position, count));
        }
    }

    /** Finishes the response after its body was written. */
    void end(int frameBytes) {
        requireSize(frameBytes, frameBytes());
        if (parts != null) {
            cut();
            releasedSize = out.writerIndex();
            out.release();
        }
    }

    /** Returns the size of the buffer. Records do not count, because the log holds them anyway. */
    int memoryBytes() {
        return releasedSize < 0 ? out.writerIndex() : releasedSize;
    }

    int frameBytes() {
        return (int) (memoryBytes() + slicedBytes);
    }

    /** Returns true if the response has records, which must be released after the write. */
    boolean hasRecords() {
        return records != null;
    }

    /** Passes the parts to {@code sink}, which takes ownership of them. */
    void forEachPart(Consumer<Object> sink) {
        if (parts == null) {
            sink.accept(out);
        } else {
            List<Object> all = parts;
            parts = List.of();
            all.forEach(sink);
        }
    }

    /** Releases the records, after they were written or the write has failed. */
    void releaseRecords() {
        if (records != null) {
            records.forEach(SlicedRecords::release);
            records = List.of();
        }
    }

    /** Releases the parts of a response that will not be written. The records are released separately. */
    void release() {
        if (parts != null) {
            parts.forEach(ReferenceCountUtil::release);
        }
        if (releasedSize < 0) {
            out.release();
        }
    }

    private void cut() {
        if (out.writerIndex() > cutIndex) {
            add(out.retainedSlice(cutIndex, out.writerIndex() - cutIndex));
            cutIndex = out.writerIndex();
        }
    }

    private void add(Object part) {
        if (parts == null) {
            throw new IllegalStateException("a sink is used only while its records are written");
        }
        parts.add(part);
    }

    private static void requireSize(long promised, long written) {
        if (promised != written) {
            throw new IllegalStateException("response of " + promised + " bytes became " + written);
        }
    }
}
