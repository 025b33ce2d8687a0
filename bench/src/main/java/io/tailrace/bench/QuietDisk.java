// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/**
 * Waits until the kernel has written back its dirty pages.
 *
 * <p>A broker that never calls fsync leaves its data in the page cache, and the kernel writes it seconds later. That
 * would slow down the fsyncs of the next broker to be measured, so each measurement waits for an idle disk first.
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
