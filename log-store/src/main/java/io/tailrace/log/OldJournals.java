// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.disk.StorageException.Kind;
import io.tailrace.log.journal.JournalEntry;
import io.tailrace.log.journal.JournalFiles;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The journals that earlier starts left in a log directory. They are read once for all shards, which may take entries
 * in parallel. Their files become spares for reuse when every partition has synced its entries in its segments, usually
 * long after startup.
 */
final class OldJournals {

    static final OldJournals NONE = new OldJournals(null, Path.of(""), List.of(), new ConcurrentHashMap<>(), 0);

    private record Key(Uuid topicId, int partition) {}

    private final @Nullable Disk disk;
    private final Path directory;
    private final List<Path> files;
    private final ConcurrentHashMap<Key, List<JournalEntry>> entries;
    private final AtomicInteger waiting;
    private final AtomicBoolean isLeft;

    private OldJournals(
            @Nullable Disk disk,
            Path directory,
            List<Path> files,
            ConcurrentHashMap<Key, List<JournalEntry>> entries,
            int waiting) {
        this.disk = disk;
        this.directory = directory;
        this.files = files;
        this.entries = entries;
        this.waiting = new AtomicInteger(waiting);
        this.isLeft = new AtomicBoolean(!files.isEmpty());
    }

    /**
     * @param unclean the number of partitions that may need the journals; with 0, the files become spares for reuse at
     *     once
     */
    static OldJournals read(Disk disk, Path directory, int unclean) {
        JournalFiles journals = new JournalFiles(disk, directory);
        List<Path> files = journals.list();
        journals.removeClaimed();
        ConcurrentHashMap<Key, List<JournalEntry>> entries = new ConcurrentHashMap<>();
        if (unclean == 0) {
            OldJournals unneeded = new OldJournals(disk, directory, files, entries, 0);
            unneeded.setAside();
            return unneeded;
        }
        for (JournalEntry entry : journals.read()) {
            entries.computeIfAbsent(new Key(entry.topicId(), entry.partition()), key -> new ArrayList<>())
                    .add(entry);
        }
        return new OldJournals(disk, directory, files, entries, unclean);
    }

    /** Removes and returns a partition's entries, in write order. */
    List<JournalEntry> take(Uuid topicId, int partition) {
        List<JournalEntry> found = entries.remove(new Key(topicId, partition));
        return found == null ? List.of() : found;
    }

    /** Records that one more partition no longer needs the journals. */
    void done() {
        waiting.decrementAndGet();
        setAside();
    }

    /**
     * Renames the journals to spare files if no partition needs them. On a full disk they stay, and the next call tries
     * again.
     */
    void setAside() {
        Disk owner = disk;
        if (owner == null || waiting.get() > 0 || !isLeft.compareAndSet(true, false)) {
            return;
        }
        try {
            files.forEach(new JournalFiles(owner, directory)::setAside);
            owner.syncDirectory(
                    directory); // otherwise a crash could restore them, and replay batches that were truncated since
        } catch (StorageException e) {
            isLeft.set(true);
            if (e.kind() != Kind.NO_SPACE) {
                throw e;
            }
        }
    }
}
