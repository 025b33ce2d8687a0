// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.share;

import io.tailrace.broker.net.SliceSink;
import io.tailrace.broker.net.SlicedRecords;
import io.tailrace.cluster.bus.ShareCall;
import io.tailrace.log.LogSlice;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Optional;

/**
 * The batches that contain a member's acquired records. File regions are sent with sendfile. Other batches of the same
 * read are not sent.
 */
record AcquiredSlices(ShareCall.Handout handout) implements SlicedRecords {

    @Override
    public int sizeInBytes() {
        return handout.to() - handout.from();
    }

    @Override
    public void writeTo(SliceSink sink) {
        int position = 0;
        for (LogSlice slice : handout.found().slices()) {
            int from = Math.max(0, handout.from() - position);
            int to = Math.min(slice.sizeBytes(), handout.to() - position);
            if (from < to) {
                write(slice, from, to, sink);
            }
            position += slice.sizeBytes();
        }
    }

    private static void write(LogSlice slice, int from, int to, SliceSink sink) {
        switch (slice) {
            case LogSlice.OfMemory memory ->
                sink.bytes(memory.bytes().slice(memory.bytes().position() + from, to - from));
            case LogSlice.OfFile part -> {
                Optional<FileChannel> channel = part.file().file().channel();
                if (channel.isPresent()) {
                    sink.file(channel.get(), part.position() + from, to - from);
                } else {
                    // A simulated disk has no channel.
                    ByteBuffer bytes = ByteBuffer.allocate(part.sizeBytes());
                    part.copyTo(bytes);
                    sink.bytes(bytes.slice(from, to - from));
                }
            }
        }
    }

    @Override
    public void release() {
        handout.found().release();
    }
}
