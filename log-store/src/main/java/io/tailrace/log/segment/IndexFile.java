// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import io.tailrace.log.segment.OpenFiles.Handle;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * An append-only index file of fixed-size entries. It is neither memory-mapped nor held in memory. The newest entries
 * wait in a small buffer until that is full or the segment is sealed; the others are read through a one-page cache that
 * all indexes of a shard share.
 *
 * <p>The file is not synced before the segment is sealed, because an index that is missing, short or wrong is rebuilt
 * from its segment. Without a mapping, idle partitions cost no memory, and a full disk causes an exception instead of a
 * SIGBUS.
 */
final class IndexFile {

    private static final int INITIAL_PENDING_BYTES = 240; // a multiple of both index entry sizes, 8 and 12 bytes
    private static final int MAX_PENDING_BYTES = 4080;

    private final Handle handle;
    private final int entryBytes;
    private final IndexPage page;
    private int entriesInFile;
    private boolean isInFile;
    private @Nullable ByteBuffer pending;
    private PageStarts pageStarts = PageStarts.NONE;

    /**
     * @param sizeBytes the file's current size, or -1 if it does not exist. A torn last entry is ignored and
     *     overwritten
     */
    IndexFile(Handle handle, int entryBytes, IndexPage page, long sizeBytes) {
        this.handle = handle;
        this.entryBytes = entryBytes;
        this.page = page;
        this.isInFile = sizeBytes >= 0;
        this.entriesInFile = (int) (Math.max(0, sizeBytes) / entryBytes);
    }

    Handle handle() {
        return handle;
    }

    boolean isInFile() {
        return isInFile;
    }

    int count() {
        return entriesInFile + (pending == null ? 0 : pending.position() / entryBytes);
    }

    long longAt(int entry, int field) {
        int inPending = entry - entriesInFile;
        return inPending >= 0 ? pending().getLong(inPending * entryBytes + field) : page.longAt(this, entry, field);
    }

    int intAt(int entry, int field) {
        int inPending = entry - entriesInFile;
        return inPending >= 0 ? pending().getInt(inPending * entryBytes + field) : page.intAt(this, entry, field);
    }

    /** Returns the cache for searches in an offset index, with room for the current entries. */
    PageStarts pageStarts() {
        pageStarts = pageStarts.withRoomFor(count());
        return pageStarts;
    }

    /** Returns a buffer with space for one entry, which the caller must write. */
    ByteBuffer add() {
        ByteBuffer buffer = pending();
        if (buffer.remaining() >= entryBytes) {
            return buffer;
        }
        if (buffer.capacity() == MAX_PENDING_BYTES) {
            flush();
            return buffer;
        }
        ByteBuffer larger = ByteBuffer.allocate(Math.min(MAX_PENDING_BYTES, buffer.capacity() * 4));
        larger.put(buffer.flip());
        pending = larger;
        return larger;
    }

    /** Returns true if some entries are not in the file yet. */
    boolean isWaiting() {
        ByteBuffer buffer = pending;
        return buffer != null && buffer.position() > 0;
    }

    /** Writes the pending entries, creating the file if necessary. */
    void flush() {
        ByteBuffer buffer = pending;
        if (buffer == null || buffer.position() == 0) {
            if (!isInFile) {
                handle.create();
                isInFile = true;
            }
            return;
        }
        int entries = buffer.position() / entryBytes;
        (isInFile ? handle.use() : handle.create()).write(buffer.duplicate().flip(), (long) entriesInFile * entryBytes);
        isInFile = true;
        page.invalidate(this);
        entriesInFile += entries;
        buffer.clear();
    }

    /** Keeps the first {@code count} entries. */
    void truncate(int count) {
        pageStarts = PageStarts.NONE;
        if (count >= entriesInFile) {
            ByteBuffer buffer = pending;
            if (buffer != null) {
                buffer.position((count - entriesInFile) * entryBytes);
            }
            return;
        }
        pending = null;
        page.invalidate(this);
        entriesInFile = count;
        handle.use().truncate((long) count * entryBytes);
    }

    /** Releases the buffer and the file. Unflushed entries are lost. */
    void close() {
        page.invalidate(this);
        pending = null;
        pageStarts = PageStarts.NONE;
        handle.close();
    }

    /**
     * Returns a snapshot of this index that another thread can read. It holds a reference to the file, and a copy of
     * the entries that are only in memory.
     */
    SegmentPrefetch.Index share() {
        ByteBuffer buffer = pending;
        byte[] waiting = buffer == null ? new byte[0] : Arrays.copyOf(buffer.array(), buffer.position());
        return new SegmentPrefetch.Index(
                entriesInFile == 0 ? null : handle.share(), entryBytes, entriesInFile, ByteBuffer.wrap(waiting));
    }

    int entryBytes() {
        return entryBytes;
    }

    int entriesInFile() {
        return entriesInFile;
    }

    private ByteBuffer pending() {
        ByteBuffer buffer = pending;
        if (buffer == null) {
            buffer = ByteBuffer.allocate(INITIAL_PENDING_BYTES);
            pending = buffer;
        }
        return buffer;
    }
}
