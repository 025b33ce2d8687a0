// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import java.io.File;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.channels.FileLock;
import org.jspecify.annotations.Nullable;

/**
 * Standard output that keeps the cause of a write failure, unlike {@link java.io.PrintStream}. It also detects that the
 * reader of a pipe has closed it, as {@code head} does: {@link #flush} then fails even with nothing to write.
 */
final class StandardOutput extends FileOutputStream {

    private static final boolean IS_WINDOWS = File.separatorChar == '\\';

    /** The system call poll(2), for which Java has no public method; null on Windows, which has no such call. */
    private static final @Nullable Method POLL = IS_WINDOWS ? null : poll();

    /** POLLERR and POLLHUP: systems differ in which of them they report for a pipe without a reader. */
    private static final int CLOSED = 8 | 16;

    private @Nullable IOException failure;

    StandardOutput() {
        super(FileDescriptor.out);
    }

    private static @Nullable Method poll() {
        try {
            Method poll = Class.forName("sun.nio.ch.Net")
                    .getDeclaredMethod("poll", FileDescriptor.class, int.class, long.class);
            poll.setAccessible(true);
            return poll;
        } catch (ReflectiveOperationException | RuntimeException closed) {
            return null; // the next write then detects a closed pipe
        }
    }

    @Override
    public void write(byte[] bytes, int from, int count) throws IOException {
        try {
            super.write(bytes, from, count);
        } catch (IOException reason) {
            failure = reason;
            throw reason;
        }
    }

    @Override
    public void flush() throws IOException {
        if (isClosedByReader()) {
            throw new IOException("nothing reads the output any more");
        }
    }

    /** Returns the write failure, or null if there was none or the reader merely closed the pipe. */
    @Nullable
    IOException failure() {
        return failure == null || isClosedByReader() || IS_WINDOWS && !isFile() ? null : failure;
    }

    private boolean isClosedByReader() {
        try {
            return POLL != null && ((int) POLL.invoke(null, FileDescriptor.out, 0, 0L) & CLOSED) != 0;
        } catch (ReflectiveOperationException unknown) {
            return false;
        }
    }

    /** Returns true if the output is a file. Windows can lock files, but not pipes or consoles. */
    private boolean isFile() {
        try {
            FileLock lock = getChannel().tryLock();
            if (lock != null) {
                lock.release();
            }
            return true;
        } catch (IOException none) {
            return false;
        }
    }
}
