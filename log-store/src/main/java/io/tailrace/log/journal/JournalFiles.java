// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.journal;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.Disk.OpenMode;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.OwnFiles;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.disk.StorageException.Kind;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The journal files of a log directory. The files of earlier starts are read once after a crash. They are then kept as
 * spares and reused, which saves filling new files with zeros.
 */
public final class JournalFiles {

    /** The suffix of a journal file. It cannot clash with a partition directory, whose name ends in a number. */
    private static final String SUFFIX = ".journal";

    /** The suffix of a file with obsolete content, which can be reused. */
    private static final String SPARE = ".spare";

    /**
     * The suffix of a spare file while a shard is preparing it for reuse as a journal. After a crash, such files are
     * deleted.
     */
    private static final String CLAIMED = ".claimed";

    private static final int CHUNK_BYTES = 1 << 20;

    private final Disk disk;
    private final Path directory;

    public JournalFiles(Disk disk, Path directory) {
        this.disk = disk;
        this.directory = directory;
    }

    /**
     * Returns the name of a journal file. It is unique for each start of the node, each shard, and each of the shard's
     * two files.
     */
    static String name(long firstSequence, int shard, int index) {
        return "shard-" + shard + "." + Long.toHexString(firstSequence) + "." + index + SUFFIX;
    }

    /** Returns the existing journal files of all shards and starts. */
    public List<Path> list() {
        return OwnFiles.JOURNAL.list(disk, directory).stream()
                .filter(name -> name.endsWith(SUFFIX))
                .map(directory::resolve)
                .toList();
    }

    /**
     * Reads the entries of all journal files, in write order for each shard. The result has every synced entry. It may
     * also have unsynced ones, and obsolete ones from a file's previous use, whose batches are already in the segments.
     */
    public List<JournalEntry> read() {
        List<List<JournalEntry>> files = new ArrayList<>();
        for (Path path : list()) {
            List<JournalEntry> entries = read(path);
            if (!entries.isEmpty()) {
                files.add(entries);
            }
        }
        files.sort(Comparator.comparingLong(entries -> entries.getFirst().sequence()));
        List<JournalEntry> all = new ArrayList<>();
        files.forEach(all::addAll);
        all.removeIf(entry -> entry.partition() == JournalEntry.NO_PARTITION);
        return all;
    }

    private List<JournalEntry> read(Path path) {
        try (DiskFile file = disk.open(path, OpenMode.READ)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) file.size());
            for (int at = 0; at < bytes.capacity(); at = bytes.position()) {
                bytes.limit(Math.min(bytes.capacity(), at + CHUNK_BYTES));
                if (file.read(bytes, at) == 0) {
                    break;
                }
            }
            List<JournalEntry> entries = parse(path, bytes.flip());
            if (!entries.isEmpty()) {
                // After a process crash, the last entries may be only in the page cache. Sync them, because recovery
                // treats them as durable.
                file.sync();
            }
            return entries;
        }
    }

    private List<JournalEntry> parse(Path path, ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        List<JournalEntry> entries = new ArrayList<>();
        int position = 0;
        long next = 0;
        while (true) {
            int length = JournalEntry.validLength(bytes, position, next, crc);
            if (length == 0) {
                return entries;
            }
            int at = position + JournalEntry.HEADER_BYTES;
            int size = length - JournalEntry.HEADER_BYTES;
            JournalEntry entry = JournalEntry.read(bytes, position, () -> read(path, at, size));
            if (next > 0 && entry.sequence() != next) {
                return entries;
            }
            entries.add(entry);
            next = entry.sequence() + 1;
            position += length;
        }
    }

    private ByteBuffer read(Path path, int position, int size) {
        try (DiskFile file = disk.open(path, OpenMode.READ)) {
            ByteBuffer bytes = ByteBuffer.allocate(size);
            file.read(bytes, position);
            return bytes.flip();
        }
    }

    /**
     * Renames a journal file to a spare, so that recovery ignores its entries. The caller must sync the directory
     * before any log is truncated, or a crash could bring the entries back.
     */
    public void setAside(Path file) {
        String name = String.valueOf(file.getFileName());
        String stem = name.endsWith(SUFFIX) ? name.substring(0, name.length() - SUFFIX.length()) : name;
        try {
            disk.rename(file, file.resolveSibling(stem + SPARE));
        } catch (StorageException e) {
            if (e.kind() != Kind.NOT_FOUND) {
                throw e;
            }
        }
    }

    /**
     * Deletes the spare files that this number of shards cannot use. A shard may claim a spare meanwhile, so each file is
     * unlinked in one step, and never truncated.
     */
    public void removeSurplus(int shards) {
        List<String> names = OwnFiles.JOURNAL.list(disk, directory);
        names.stream()
                .filter(name -> name.endsWith(SPARE))
                .limit(Math.max(0, names.size() - (long) shards * Journal.FILES))
                .forEach(name -> disk.delete(directory.resolve(name)));
    }

    /** Deletes the spare journal files that were being prepared for reuse when the node crashed. */
    public void removeClaimed() {
        for (String name : OwnFiles.JOURNAL.list(disk, directory)) {
            if (name.endsWith(CLAIMED)) {
                disk.delete(directory.resolve(name));
            }
        }
    }

    /**
     * Reuses a spare file of exactly {@code fileBytes} as the empty journal file {@code target}. Shards may call this
     * concurrently: the first to rename a spare owns it.
     *
     * @return false if there is no such spare
     */
    boolean reuse(Path target, int fileBytes) {
        Path claimed = target.resolveSibling(target.getFileName() + CLAIMED);
        for (String name : OwnFiles.JOURNAL.list(disk, directory)) {
            if (name.endsWith(SPARE) && claim(directory.resolve(name), claimed)) {
                if (disk.size(claimed) == fileBytes) {
                    forgetEntries(claimed);
                    disk.rename(claimed, target);
                    return true;
                }
                disk.delete(claimed);
            }
        }
        return false;
    }

    private boolean claim(Path spare, Path claimed) {
        try {
            disk.rename(spare, claimed);
            return true;
        } catch (StorageException e) {
            if (e.kind() == Kind.NOT_FOUND) {
                return false; // another shard has taken this spare file first
            }
            throw e;
        }
    }

    /**
     * Empties a journal file by zeroing its first entry's header. That suffices, because reading stops at the first
     * invalid entry.
     */
    private void forgetEntries(Path path) {
        try (DiskFile file = disk.open(path, OpenMode.WRITE)) {
            file.write(ByteBuffer.allocate(JournalEntry.HEADER_BYTES), 0);
            file.sync();
        }
    }
}
