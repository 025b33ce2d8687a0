// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.Disk.OpenMode;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.SharedFile;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A shard's LRU cache of at most {@code capacity} open files. An idle log holds no file.
 *
 * <p>A file with unsynced bytes can be pinned, and then stays open even beyond the capacity. It must be synced through
 * the descriptor that wrote it, because the kernel reports a failed write-back only to descriptors that were open at
 * the time.
 */
public final class OpenFiles {

    private final Disk disk;
    private final int capacity;
    // The sentinels of two circular lists of open files, one for unpinned and one for pinned files, so that eviction
    // never has to skip entries. A sentinel's `next` is the most recently used handle, and its `previous` the least.
    private final Handle closeable = new Handle(Path.of(""), 0, "");
    private final Handle kept = new Handle(Path.of(""), 0, "");
    private int open;

    public OpenFiles(Disk disk, int capacity) {
        this.disk = disk;
        this.capacity = capacity;
    }

    public Disk disk() {
        return disk;
    }

    public int openCount() {
        return open;
    }

    /** Returns a handle for a segment's file, which is opened on first use. */
    public Handle handle(Path directory, long baseOffset, String suffix) {
        return new Handle(directory, baseOffset, suffix);
    }

    /** Drops the cache's references; files still shared close when their last user releases them. */
    public void closeAll() {
        closeAll(closeable);
        closeAll(kept);
    }

    private static void closeAll(Handle ring) {
        while (ring.next != ring) {
            ring.next.close();
        }
    }

    /** Closes the least recently used files above the capacity, but never the most recent one. */
    private void evict() {
        while (open > capacity && closeable.previous != closeable.next) {
            closeable.previous.close();
        }
    }

    /**
     * A reference to one file of a segment, which the cache opens and closes on demand. It does not store its path, to
     * save memory, because each segment has four handles.
     */
    public final class Handle {

        private final Path directory;
        private final long baseOffset;
        private final String suffix;
        private @Nullable SharedFile shared;
        private boolean pinned;
        // The links in the LRU list. While the file is closed, the handle is in no list, and they point to itself.
        private Handle previous = this;
        private Handle next = this;

        private Handle(Path directory, long baseOffset, String suffix) {
            this.directory = directory;
            this.baseOffset = baseOffset;
            this.suffix = suffix;
        }

        public Path path() {
            return directory.resolve(SegmentFiles.name(baseOffset, suffix));
        }

        /** Returns true if both handles refer to the same file. */
        boolean isSameFile(Handle other) {
            return baseOffset == other.baseOffset && suffix.equals(other.suffix) && directory.equals(other.directory);
        }

        boolean isOpen() {
            return shared != null;
        }

        /**
         * Opens the existing file if necessary, and returns it for reading and writing. The result is valid only until
         * another handle is used, which may evict it.
         */
        public DiskFile use() {
            return touch(OpenMode.WRITE).file();
        }

        /** Like {@link #use}, but creates the file when it is missing. */
        public DiskFile create() {
            return touch(OpenMode.CREATE).file();
        }

        /** Returns the file with a new reference, which the caller must release. */
        public SharedFile share() {
            return touch(OpenMode.WRITE).retain();
        }

        /** Keeps the file open until {@link #unpin}. */
        public void pin() {
            move(true);
        }

        public void unpin() {
            move(false);
        }

        private void move(boolean pin) {
            if (pin == pinned) {
                return;
            }
            pinned = pin;
            if (shared != null) {
                unlink();
                linkFirst();
            }
        }

        /** Removes the file from the cache of open files. It is closed once its other users have released it too. */
        public void close() {
            SharedFile file = shared;
            if (file != null) {
                shared = null;
                pinned = false;
                unlink();
                open--;
                file.release();
            }
        }

        private SharedFile touch(OpenMode mode) {
            SharedFile file = shared;
            if (file == null) {
                file = new SharedFile(disk.open(path(), mode));
                shared = file;
                open++;
                linkFirst();
                evict();
            } else if (ring().next != this) {
                unlink();
                linkFirst();
            }
            return file;
        }

        private Handle ring() {
            return pinned ? kept : closeable;
        }

        private void linkFirst() {
            Handle ring = ring();
            next = ring.next;
            previous = ring;
            next.previous = this;
            ring.next = this;
        }

        private void unlink() {
            previous.next = next;
            next.previous = previous;
            next = this;
            previous = this;
        }
    }
}
