// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * The file {@code server.log} in Kafka's {@code LOG_DIR}, rotated by size. It replaces the standard streams rather than
 * the appender, so that it also gets the banner and the reason for a failed start.
 */
public final class ServerLog {

    static final int OLDER_FILES = 9;

    private static final long MAX_FILE_BYTES = 20 << 20;

    private final Path file;
    private final long maxFileBytes;

    /** Not a channel, which an interrupted thread would close. */
    private FileOutputStream out;

    /** The file's size after the last write. */
    private long size;

    ServerLog(Path dir, long maxFileBytes) throws IOException {
        this.file = dir.resolve("server.log");
        this.maxFileBytes = maxFileBytes;
        dir.toFile().mkdirs();
        this.out = new FileOutputStream(file.toFile(), true);
    }

    /** Copies the standard streams to the file if the launcher has named a directory. A daemon writes only there. */
    public static void open() {
        String dir = System.getProperty("kafka.logs.dir");
        if (dir == null) {
            return;
        }
        try {
            ServerLog log = new ServerLog(Path.of(dir), MAX_FILE_BYTES);
            boolean isDaemon = Boolean.getBoolean("tailrace.daemon");
            System.setOut(log.stream(isDaemon ? OutputStream.nullOutputStream() : System.out));
            System.setErr(log.stream(isDaemon ? OutputStream.nullOutputStream() : System.err));
        } catch (IOException e) {
            System.err.println("tailrace: LOG_DIR does nothing: " + e.getMessage());
        }
    }

    /** Returns a stream that writes to the file and to {@code console}. */
    PrintStream stream(OutputStream console) {
        OutputStream both = new OutputStream() {
            @Override
            public void write(int one) throws IOException {
                write(new byte[] {(byte) one}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                console.write(bytes, offset, length);
                console.flush();
                append(bytes, offset, length);
            }
        };
        return new PrintStream(both, true, StandardCharsets.UTF_8);
    }

    private synchronized void append(byte[] bytes, int offset, int length) throws IOException {
        long found = file.toFile().length();
        // A smaller file means that logrotate, or another broker with the same directory, has rotated it.
        if (found >= maxFileBytes || found < size) {
            out.close(); // Windows does not rename an open file
            if (found >= maxFileBytes) {
                rotate();
            }
            size = Long.MAX_VALUE; // if the file does not open, the next write tries again
            out = new FileOutputStream(file.toFile(), true);
            found = file.toFile().length();
        }
        size = found;
        out.write(bytes, offset, length);
        size += length;
    }

    /** Keeps the current file if it cannot be renamed, as a large log is better than none. */
    private void rotate() {
        int free = 1;
        while (free < OLDER_FILES && Files.exists(older(free))) {
            free++;
        }
        for (int i = free; i > 1; i--) {
            rename(older(i - 1), older(i));
        }
        rename(file, older(1));
    }

    private static void rename(Path from, Path to) {
        try {
            Files.move(from, to, StandardCopyOption.REPLACE_EXISTING);
        } catch (IOException e) {
            // The next write tries again. A message about it would come back here.
        }
    }

    private Path older(int index) {
        return file.resolveSibling("server.log." + index);
    }
}
