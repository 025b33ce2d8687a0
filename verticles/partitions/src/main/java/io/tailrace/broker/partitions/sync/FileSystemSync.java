// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions.sync;

import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.StorageException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Syncs several files with one {@code syncfs}, which commits the file system once instead of once for each file.
 *
 * <p>The call also writes every other unsynced file of that file system. So this class does not use it while the kernel
 * has many dirty pages, nor for a while after it was much slower than syncing the files one by one. The caller must
 * then sync each file itself. {@code docs/decisions/0042} explains each rule. Thread-safe.
 */
final class FileSystemSync {

    /** The system calls that this class needs. */
    interface Kernel {

        /** Returns the type of the directory's file system, such as {@code ext4}. */
        String type(Path directory) throws IOException;

        /**
         * Returns true if the file is on the same file system as the directory. It may not be, because a partition's
         * folder can be a symbolic link to another disk.
         */
        boolean contains(Path directory, FileChannel file) throws IOException;

        /** Returns the size of the dirty pages of all processes. */
        long dirtyBytes() throws IOException;

        /** Syncs the file system of this file; returns 0, or the errno of a failure. */
        int syncFileSystem(FileChannel file);

        /** Returns false if the kernel has failed to write a page of this file. It reports the same errors as {@code fdatasync}. */
        boolean wasWritten(FileChannel file);
    }

    /**
     * The number of syncs after startup that do not use {@code syncfs}. A node that rarely syncs several files at once
     * thus never pays for linking the native functions.
     */
    static final int FIRST_SYNCS = 32;

    static final long MAX_DIRTY_BYTES = 64 << 20;
    static final long CLEAN_NANOS = 100_000_000;
    static final long SLOW_NANOS = 25_000_000;
    static final long PAUSE_NANOS = 10_000_000_000L;

    /**
     * Every this many syncs, {@code syncfs} is skipped and the caller syncs each file separately. That refreshes the
     * baseline time against which the speed of {@code syncfs} is judged.
     */
    static final int COMPARE_EVERY = 64;

    /**
     * {@code syncfs} counts as too slow if it takes this many times as long as syncing each file separately. A busy
     * disk slows both methods alike, so such a difference means that {@code syncfs} also writes other programs' files.
     */
    private static final int SLOWER_TIMES = 4;

    /** The extra time per file that a {@code syncfs} call may take without counting as slow. */
    private static final long FILE_NANOS = 100_000;

    private static final Logger LOG = LoggerFactory.getLogger(FileSystemSync.class);

    /**
     * The file systems on which {@code syncfs} is used. Network and FUSE file systems may return from it before the
     * data is durable.
     */
    private static final Set<String> TYPES = Set.of("ext4", "xfs");

    private final Supplier<Optional<? extends Kernel>> calls;
    private final LongSupplier clock;
    private final Map<Path, Boolean> suitableDirectories = new HashMap<>();
    private final Map<FileChannel, Boolean> suitableFiles = new WeakHashMap<>();
    private long syncs;
    private long usualNanos;
    private long usualSinglyNanos;
    private long pausedUntilNanos;
    private long cleanUntilNanos;

    /** @param clock returns nanoseconds */
    FileSystemSync(Supplier<Optional<? extends Kernel>> calls, LongSupplier clock) {
        this.calls = calls;
        this.clock = clock;
        this.pausedUntilNanos = clock.getAsLong();
        this.cleanUntilNanos = pausedUntilNanos;
    }

    /**
     * Blocks until the files are durable.
     *
     * @return false if the caller must sync each file
     * @throws StorageException if one of the files could not be written
     */
    boolean sync(Path directory, List<DiskFile> files) {
        List<FileChannel> channels = new ArrayList<>(files.size());
        files.forEach(file -> file.channel().ifPresent(channels::add));
        Kernel kernel =
                channels.size() < files.size() || !isDue() ? null : calls.get().orElse(null);
        if (kernel == null || !isSuitable(kernel, directory, channels)) {
            return false;
        }
        long began = clock.getAsLong();
        int errno = kernel.syncFileSystem(channels.getFirst());
        if (errno != 0) {
            // The error may concern any file on the file system. The caller now syncs our files one by one, which
            // reports an error only for those that are affected.
            LOG.warn(
                    "syncfs failed for the file system of {} with errno {}; the node syncs each file instead",
                    directory,
                    errno);
            pause();
            return false;
        }
        // The kernel reports a file's write error only once, and this check consumes it. So a failure must be thrown
        // here: a later sync of that file would wrongly succeed.
        if (!channels.stream().allMatch(kernel::wasWritten)) {
            throw new StorageException(StorageException.Kind.IO, "the kernel could not write a file in " + directory);
        }
        // If the writes only overwrote existing blocks, syncfs may return without flushing the disk's write cache.
        // Syncing one of the files forces that flush.
        files.getFirst().sync();
        measured(clock.getAsLong() - began - FILE_NANOS * files.size());
        return true;
    }

    private synchronized boolean isDue() {
        syncs++;
        return syncs > FIRST_SYNCS && syncs % COMPARE_EVERY != 0 && clock.getAsLong() - pausedUntilNanos >= 0;
    }

    private synchronized boolean isSuitable(Kernel kernel, Path directory, List<FileChannel> files) {
        try {
            if (!suitableDirectories.containsKey(directory)) {
                suitableDirectories.put(directory, TYPES.contains(kernel.type(directory)));
            }
            if (!suitableDirectories.getOrDefault(directory, false) || isMuchUnsynced(kernel)) {
                return false;
            }
            for (FileChannel file : files) {
                if (!suitableFiles.containsKey(file)) {
                    suitableFiles.put(file, kernel.contains(directory, file));
                }
            }
            return files.stream().allMatch(file -> suitableFiles.getOrDefault(file, false));
        } catch (IOException e) {
            LOG.debug("cannot inspect the file system of {}, so the node syncs each file", directory, e);
            pause();
            return false;
        }
    }

    /**
     * Returns true if the kernel has so many dirty pages that {@code syncfs} would be slow. Reading that number costs a
     * third as much as a {@code syncfs}, so a result of false is cached briefly.
     */
    private boolean isMuchUnsynced(Kernel kernel) throws IOException {
        long nowNanos = clock.getAsLong();
        if (nowNanos - cleanUntilNanos >= 0) {
            if (kernel.dirtyBytes() > MAX_DIRTY_BYTES) {
                return true;
            }
            cleanUntilNanos = nowNanos + CLEAN_NANOS;
        }
        return false;
    }

    /** Records how long the caller took to sync each file, after {@link #sync} returned false. */
    synchronized void measuredSingly(long nanos) {
        usualSinglyNanos = average(usualSinglyNanos, nanos);
    }

    /** Returns the updated moving average. Each sample is capped, so that one stall of the disk does not dominate. */
    private long average(long usual, long nanos) {
        return usual + (Math.clamp(nanos, 0, SLOWER_TIMES * slowNanos()) - usual) / 8;
    }

    private long slowNanos() {
        return Math.max(SLOW_NANOS, SLOWER_TIMES * usualSinglyNanos);
    }

    private synchronized void measured(long nanos) {
        usualNanos = average(usualNanos, nanos);
        if (usualNanos > slowNanos()) {
            pause();
        }
    }

    private synchronized void pause() {
        pausedUntilNanos = clock.getAsLong() + PAUSE_NANOS;
        usualNanos = SLOW_NANOS / 2;
    }
}
