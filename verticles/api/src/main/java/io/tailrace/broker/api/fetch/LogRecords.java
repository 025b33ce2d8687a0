// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.fetch;

import io.tailrace.broker.net.SliceSink;
import io.tailrace.broker.net.SlicedRecords;
import io.tailrace.log.LogRead;
import io.tailrace.log.LogSlice;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Optional;

/** The records of a log read, for a fetch response. File regions are sent with sendfile, and buffers without a copy. */
public record LogRecords(LogRead.Records found) implements SlicedRecords {

    @Override
    public int sizeInBytes() {
        return found.sizeBytes();
    }

    @Override
    public void writeTo(SliceSink sink) {
        for (LogSlice slice : found.slices()) {
            switch (slice) {
                case LogSlice.OfMemory memory -> sink.bytes(memory.bytes());
                case LogSlice.OfFile part -> {
                    Optional<FileChannel> channel = part.file().file().channel();
                    if (channel.isPresent()) {
                        sink.file(channel.get(), part.position(), part.sizeBytes());
                    } else {
                        sink.bytes(copy(part)); // a simulated disk has no channel
                    }
                }
            }
        }
    }

    private static ByteBuffer copy(LogSlice slice) {
        ByteBuffer bytes = ByteBuffer.allocate(slice.sizeBytes());
        slice.copyTo(bytes);
        return bytes.flip();
    }

    @Override
    public void release() {
        found.release();
    }
}
