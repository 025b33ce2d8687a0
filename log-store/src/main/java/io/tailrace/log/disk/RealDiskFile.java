// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.disk;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/**
 * A file backed by a {@link FileChannel}.
 *
 * <p>Gathering writes use the channel's position, because the JDK does not expose {@code pwritev}. Only the shard
 * thread writes. Reads and {@code transferTo} pass explicit positions, so they do not interfere.
 */
final class RealDiskFile implements DiskFile {

    private final Path path;
    private final FileChannel channel;
    private long writePosition;

    RealDiskFile(Path path, FileChannel channel) {
        this.path = path;
        this.channel = channel;
    }

    @Override
    public long size() {
        try {
            return channel.size();
        } catch (IOException e) {
            throw RealDisk.failure("get the size of", path, e);
        }
    }

    @Override
    public void write(ByteBuffer[] buffers, int count, long position) {
        try {
            if (count == 1) {
                long at = position;
                while (buffers[0].hasRemaining()) {
                    at += channel.write(buffers[0], at);
                }
                return;
            }
            if (writePosition != position) {
                channel.position(position);
            }
            writePosition = -1; // if the write fails halfway, the channel's position is unknown
            int first = 0;
            long at = position;
            while (first < count) {
                at += channel.write(buffers, first, count - first);
                while (first < count && !buffers[first].hasRemaining()) {
                    first++;
                }
            }
            writePosition = at;
        } catch (IOException e) {
            throw RealDisk.failureToGrow("write", path, e);
        }
    }

    @Override
    public int read(ByteBuffer target, long position) {
        try {
            int total = 0;
            while (target.hasRemaining()) {
                int read = channel.read(target, position + total);
                if (read < 0) {
                    break;
                }
                total += read;
            }
            return total;
        } catch (IOException e) {
            throw RealDisk.failure("read", path, e);
        }
    }

    /**
     * Loads the range into the page cache by transferring it to {@code /dev/null}, which copies no data (KAFKA-7504).
     * On systems without that device, the bytes are read and discarded.
     */
    @Override
    public void load(long position, long bytes) {
        WritableByteChannel sink = NullDevice.CHANNEL;
        try {
            for (long done = 0; done < bytes; ) {
                long sent = channel.transferTo(position + done, bytes - done, sink);
                if (sent <= 0) {
                    return;
                }
                done += sent;
            }
        } catch (IOException e) {
            throw RealDisk.failure("read", path, e);
        }
    }

    @Override
    public void sync() {
        try {
            channel.force(false);
        } catch (IOException e) {
            throw RealDisk.failure("sync", path, e);
        }
    }

    @Override
    public void truncate(long size) {
        try {
            channel.truncate(size);
            writePosition = -1; // forget the channel's position, which the truncation may have moved
        } catch (IOException e) {
            throw RealDisk.failure("truncate", path, e);
        }
    }

    @Override
    public Optional<FileChannel> channel() {
        return Optional.of(channel);
    }

    @Override
    public void close() {
        try {
            channel.close();
        } catch (IOException e) {
            throw RealDisk.failure("close", path, e);
        }
    }

    /**
     * Holds the channel to {@code /dev/null}, opened at the first use. An interrupt would close it, but threads that
     * load pages are never interrupted.
     */
    private static final class NullDevice {
        static final WritableByteChannel CHANNEL = open();

        private static WritableByteChannel open() {
            try {
                return FileChannel.open(Path.of("/dev/null"), StandardOpenOption.WRITE);
            } catch (IOException absent) {
                return Channels.newChannel(OutputStream.nullOutputStream());
            }
        }
    }
}
