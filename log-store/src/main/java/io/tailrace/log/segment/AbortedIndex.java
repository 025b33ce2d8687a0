// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.disk.StorageException.Kind;
import io.tailrace.log.segment.OpenFiles.Handle;
import io.tailrace.log.txn.AbortedTransaction;
import io.tailrace.log.txn.AbortedTransactions;
import io.tailrace.log.txn.CorruptIndexException;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The transaction index of one segment. It is loaded lazily, and its file is created only for the first entry.
 *
 * <p>Each load compares the file with its {@link IndexChecksum}. A file without one is trusted, and gets one. The two are
 * not written atomically, so a crash can leave a mismatch, which recovery repairs like any other damage.
 */
public final class AbortedIndex {

    private final Disk disk;
    private final Handle handle;
    private final long baseOffset;
    private boolean isInFile;
    private boolean isChanged;
    private @Nullable String checksumFile;
    private @Nullable AbortedTransactions entries;

    AbortedIndex(Disk disk, Handle handle, long baseOffset, boolean isInFile, @Nullable String checksumFile) {
        this.disk = disk;
        this.checksumFile = checksumFile;
        this.handle = handle;
        this.baseOffset = baseOffset;
        this.isInFile = isInFile;
    }

    Handle handle() {
        return handle;
    }

    boolean isInFile() {
        return isInFile;
    }

    boolean isInMemory() {
        return entries != null;
    }

    /** Returns the name of the index's {@link IndexChecksum}. */
    public Optional<String> checksumFile() {
        return Optional.ofNullable(checksumFile);
    }

    /** Returns true if the index has a file, or should have one. */
    private boolean isStored() {
        return isInFile || checksumFile != null;
    }

    public void append(AbortedTransaction entry) {
        loaded().append(entry);
        isChanged = true;
    }

    public AbortedTransactions.Lookup lookup(long fromInclusive, long toExclusive) {
        return isStored() || entries != null
                ? loaded().lookup(fromInclusive, toExclusive)
                : AbortedTransactions.Lookup.NOTHING_YET;
    }

    /** Returns true unless the index file is malformed, changed or lost. */
    public boolean isSound() {
        try {
            loaded();
            return true;
        } catch (StorageException e) {
            if (e.kind() == Kind.CORRUPT) {
                return false;
            }
            throw e;
        }
    }

    /** Removes all entries, before the index is rebuilt. */
    public void clear() {
        entries = new AbortedTransactions();
        isChanged = isStored();
    }

    void truncateTo(long endOffset) {
        if (isStored() || entries != null) {
            AbortedTransactions loaded = loaded();
            int before = loaded.sizeInBytes();
            isChanged |= loaded.truncateTo(endOffset) != before;
        }
    }

    /** Writes the index if it has changed. Returns true if it wrote. */
    boolean flush() {
        boolean writes = isChanged;
        if (writes) {
            DiskFile file = isInFile ? handle.use() : handle.create();
            ByteBuffer bytes = loaded().encode();
            int length = bytes.remaining();
            String checksum = IndexChecksum.name(baseOffset, bytes);
            file.write(bytes, 0);
            file.truncate(length);
            isInFile = true;
            writeChecksum(checksum);
            isChanged = false;
        }
        return writes;
    }

    /** Throws if the index is corrupt. An index that was written elsewhere gets its checksum. */
    public void verify() {
        if (isStored()) {
            loaded();
        }
    }

    /** Deletes the checksum, before the index is removed or replaced. */
    void deleteChecksum() {
        if (checksumFile != null) {
            disk.delete(handle.path().resolveSibling(checksumFile));
            checksumFile = null;
        }
    }

    private void writeChecksum(String name) {
        if (!name.equals(checksumFile)) {
            IndexChecksum.create(disk, handle.path().resolveSibling(name));
            deleteChecksum();
            checksumFile = name;
        }
    }

    void close() {
        if (!isChanged) {
            entries = null;
        }
        handle.close();
    }

    private AbortedTransactions loaded() {
        AbortedTransactions loaded = entries;
        if (loaded == null) {
            loaded = isStored() ? read() : new AbortedTransactions();
            entries = loaded;
        }
        return loaded;
    }

    private AbortedTransactions read() {
        ByteBuffer bytes = ByteBuffer.allocate(isInFile ? (int) handle.use().size() : 0);
        if (isInFile) {
            handle.use().read(bytes, 0);
        }
        String checksum = IndexChecksum.name(baseOffset, bytes.flip());
        if (checksumFile != null && !checksumFile.equals(checksum)) {
            throw new StorageException(
                    Kind.CORRUPT, handle.path() + (isInFile ? " does not match its checksum" : " is missing"));
        }
        try {
            AbortedTransactions decoded = AbortedTransactions.decode(bytes, baseOffset);
            tryWriteChecksum(checksum);
            return decoded;
        } catch (CorruptIndexException e) {
            throw new StorageException(Kind.CORRUPT, handle.path() + ": " + e.getMessage(), e);
        }
    }

    /** A full disk must not fail a read. The next load tries again. */
    private void tryWriteChecksum(String name) {
        try {
            writeChecksum(name);
        } catch (StorageException e) {
            if (e.kind() != Kind.NO_SPACE) {
                throw e;
            }
        }
    }
}
