// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/**
 * Waits until the disk is idle.
 *
 * <p>A broker that never syncs leaves its data to the kernel, which writes it back seconds later. That would delay the
 * syncs of the other broker in its turn. So every measured step begins on a disk without pending writes.
 */
final class QuietDisk {

    private static final Path MEMINFO = Path.of("/proc/meminfo");
    private static final long QUIET_KIB = 4096;
    private static final long TIMEOUT_S = 60;
    private static final long POLL_MS = 50;

    private QuietDisk() {}

    /** Waits for up to a minute until few pages are dirty. Does nothing on systems without {@code /proc}. */
    static void await() throws IOException, InterruptedException {
        if (!Files.isReadable(MEMINFO)) {
            return;
        }
        long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_S);
        sync();
        while (unwrittenKib() > QUIET_KIB && System.nanoTime() < deadlineNs) {
            TimeUnit.MILLISECONDS.sleep(POLL_MS);
        }
    }

    /** Writes back dirty pages, and waits for up to a minute. Does nothing on systems without {@code /proc}. */
    static void sync() throws IOException, InterruptedException {
        if (Files.isReadable(MEMINFO)) {
            Process sync = new ProcessBuilder("sync").inheritIO().start();
            if (!sync.waitFor(TIMEOUT_S, TimeUnit.SECONDS)) {
                sync.destroyForcibly();
            }
        }
    }

    private static long unwrittenKib() throws IOException {
        long kib = 0;
        for (String line : Files.readAllLines(MEMINFO)) {
            if (line.startsWith("Dirty:") || line.startsWith("Writeback:")) {
                kib += Long.parseLong(line.replaceAll("[^0-9]", ""));
            }
        }
        return kib;
    }
}
