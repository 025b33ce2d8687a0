// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.channel.DefaultFileRegion;
import io.netty.handler.stream.ChunkedNioFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;

/** Sends a part of a file to a socket. It never closes the file, which belongs to the log. */
@FunctionalInterface
interface FileParts {

    /** Returns a message for Netty that writes this range of the file. */
    Object part(FileChannel file, long position, long count);

    /** Sends by sendfile, so the bytes never enter the process. */
    static FileParts sendfile() {
        return OpenFileRegion::new;
    }

    /** Reads the file in chunks, because TLS must encrypt them. The pipeline needs a {@code ChunkedWriteHandler}. */
    static FileParts chunked() {
        return (file, position, count) -> {
            try {
                return new OpenChunks(file, position, count);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        };
    }

    /** A region that leaves its file open when it is released. */
    final class OpenFileRegion extends DefaultFileRegion {

        OpenFileRegion(FileChannel file, long position, long count) {
            super(file, position, count);
        }

        @Override
        protected void deallocate() {}
    }

    /** A chunked file that leaves its file open when it is closed. */
    final class OpenChunks extends ChunkedNioFile {

        static final int CHUNK_BYTES = 64 * 1024;

        OpenChunks(FileChannel file, long position, long count) throws IOException {
            super(file, position, count, CHUNK_BYTES);
        }

        @Override
        public void close() {}
    }
}
