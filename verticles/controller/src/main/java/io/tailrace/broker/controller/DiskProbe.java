// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.StorageException;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.WorkerExecutor;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes and syncs a few bytes in each of a node's directories, on a thread of its own. The probe is the same on every
 * node and under any load, so its times can be compared, and it shows when an idle disk has recovered.
 */
public final class DiskProbe {

    private static final Logger LOG = LoggerFactory.getLogger(DiskProbe.class);

    private static final String FILE = "disk-probe";

    private static final long RATE_INTERVAL_MS = 5_000;

    private final Vertx vertx;
    private final Disk disk;
    private final List<Path> directories;
    private @Nullable WorkerExecutor thread;

    /** The directory of the running probe, or the slowest one of the last. */
    private volatile Path suspect;

    private volatile long bytesPerSecond;
    private long sampledBytes;
    private long sampledMs = SteadyClock.nowMs() - RATE_INTERVAL_MS;

    /** @param directories at least one */
    public DiskProbe(Vertx vertx, Disk disk, List<Path> directories) {
        this.vertx = vertx;
        this.disk = disk;
        this.directories = directories.stream().distinct().toList();
        this.suspect = directories.getFirst();
    }

    /** Completes on the calling context with the time of the slowest directory, in milliseconds. */
    Future<Long> run() {
        if (thread == null) {
            thread = vertx.createSharedWorkerExecutor("tailrace-disk-probe", 1, Long.MAX_VALUE, TimeUnit.NANOSECONDS);
        }
        return thread.executeBlocking(this::probeAll, false);
    }

    /** Returns the directory that hangs, or else the slowest one. Thread-safe. */
    Path suspect() {
        return suspect;
    }

    /** Returns the recent rate of this process's own reads and writes, behind which a probe waits. Thread-safe. */
    long bytesPerSecond() {
        return bytesPerSecond;
    }

    private void sampleRate() {
        long nowMs = SteadyClock.nowMs();
        if (nowMs - sampledMs >= RATE_INTERVAL_MS) {
            long bytes = disk.transferredBytes();
            bytesPerSecond = sampledBytes == 0 ? 0 : Math.max(0, bytes - sampledBytes) * 1_000 / (nowMs - sampledMs);
            sampledBytes = bytes;
            sampledMs = nowMs;
        }
    }

    private long probeAll() {
        sampleRate();
        long maxMs = 0;
        Path slowest = suspect;
        for (Path directory : directories) {
            suspect = directory;
            long beganMs = SteadyClock.nowMs();
            probe(directory.resolve(FILE));
            long tookMs = SteadyClock.nowMs() - beganMs;
            if (tookMs > maxMs) {
                maxMs = tookMs;
                slowest = directory;
            }
        }
        suspect = slowest;
        return maxMs;
    }

    private void probe(Path path) {
        try (DiskFile file = disk.open(path, Disk.OpenMode.CREATE)) {
            file.write(ByteBuffer.allocate(Long.BYTES), 0);
            file.sync();
        } catch (StorageException e) {
            // A full or failed disk does respond. The logs on it report that, and move only their own replicas.
            LOG.debug("cannot write {}", path, e);
        }
    }

    Future<Void> close() {
        return thread == null ? Future.succeededFuture() : thread.close();
    }
}
