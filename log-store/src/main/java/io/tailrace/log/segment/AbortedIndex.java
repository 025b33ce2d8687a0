// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.disk.StorageException.Kind;
import io.tailrace.log.segment.OpenFiles.Handle;
import io.tailrace.log.txn.AbortedTransaction;
import io.tailrace.log.txn.AbortedTransactions;
import io.tailrace.log.txn.CorruptIndexException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** The transaction index of one segment. It is loaded lazily, and its file is created only for the first entry. */
public final class AbortedIndex {

    private final Handle handle;
    private final long baseOffset;
    private boolean isInFile;
    private boolean isChanged;
    private @Nullable AbortedTransactions entries;

    AbortedIndex(Handle handle, long baseOffset, boolean isInFile) {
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

    public void append(AbortedTransaction entry) {
        loaded().append(entry);
        isChanged = true;
    }

    public AbortedTransactions.Lookup lookup(long fromInclusive, long toExclusive) {
        return isInFile || entries != null
                ? loaded().lookup(fromInclusive, toExclusive)
                : AbortedTransactions.Lookup.NOTHING_YET;
    }

    /** Returns true unless the index file exists and is corrupt. */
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
        isChanged = isInFile;
    }

    void truncateTo(long endOffset) {
        if (isInFile || entries != null) {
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
            file.write(bytes, 0);
            file.truncate(length);
            isInFile = true;
            isChanged = false;
        }
        return writes;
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
            loaded = isInFile ? read() : new AbortedTransactions();
            entries = loaded;
        }
        return loaded;
    }

    private AbortedTransactions read() {
        DiskFile file = handle.use();
        ByteBuffer bytes = ByteBuffer.allocate((int) file.size());
        file.read(bytes, 0);
        try {
            return AbortedTransactions.decode(bytes.flip(), baseOffset);
        } catch (CorruptIndexException e) {
            throw new StorageException(Kind.CORRUPT, handle.path() + ": " + e.getMessage(), e);
        }
    }
}
