// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.keys;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.StorageException;
import io.tailrace.protocol.record.RecordBatchView;
import io.tailrace.protocol.record.RecordView;
import io.tailrace.protocol.record.SnappyBlocks;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.CloseableIterator;

/**
 * Finds the offsets of keys in one partition. The caller feeds it the log's committed batches in order, and reads the records itself.
 *
 * <p>The index is a chain of {@link Run} files with adjoining offset ranges, followed by a buffer in memory. A full buffer becomes a run,
 * and small runs are merged. Entries are never removed from a run: compaction, retention and aborted transactions only make an entry
 * point to no record.
 *
 * <p>The files are derived data and are not synced. What a crash tears fails its checksum, and is indexed again. Methods throw
 * {@link StorageException}; after kind CORRUPT the caller must {@link #reset} the index. Not thread-safe.
 */
public final class KeyIndex {

    public static final int NO_EPOCH = -1;

    /** The minimum number of runs in a merge; fewer are not worth it. */
    private static final int MIN_MERGED_RUNS = 4;

    /** The buffer is written after this much of the log, however few keys it has, so that a restart rereads little. */
    private static final long MAX_BUFFERED_LOG_BYTES = 64 << 20;

    private final Disk disk;
    private final Path directory;
    private final Config config;
    private final OpenRuns openRuns;
    private final List<Run> runs = new ArrayList<>();
    private RecentKeys recent = new RecentKeys();
    private long recentFrom;
    private long recentLogBytes;
    private long endOffset;
    private int lastEpoch = NO_EPOCH;

    /**
     * @param bufferBytes the heap at which the buffer is written
     * @param runBytes runs are merged up to this size, which bounds the time of one merge
     * @param recordBytes the largest record that is decompressed; the rest of its batch is skipped, as readers do
     * @param minFreeBytes nothing is written while the disk has less space
     */
    public record Config(long bufferBytes, long runBytes, int recordBytes, long minFreeBytes) {}

    /** Opens the index in a directory, which is created with the first run. Files that do not continue the chain are deleted. */
    public KeyIndex(Disk disk, Path directory, Config config, OpenRuns openRuns) {
        this.disk = disk;
        this.directory = directory;
        this.config = config;
        this.openRuns = openRuns;
        List<String> names = disk.list(directory);
        names.stream()
                .flatMap(name -> Run.load(disk, directory, name).stream())
                .sorted(Comparator.comparingLong(Run::from).thenComparingLong(run -> -run.until()))
                .forEachOrdered(run -> {
                    if (runs.isEmpty() || run.from() == endOffset) {
                        runs.add(run);
                        endOffset = run.until();
                        lastEpoch = run.lastEpoch();
                    }
                });
        recentFrom = endOffset;
        Set<String> kept = runs.stream().map(Run::name).collect(Collectors.toSet());
        deleteDurably(names.stream().filter(name -> !kept.contains(name)).toList());
    }

    public long startOffset() {
        return runs.isEmpty() ? recentFrom : runs.getFirst().from();
    }

    /** Returns the offset at which to continue reading the log. */
    public long endOffset() {
        return endOffset;
    }

    /** Returns the leader epoch of the last indexed record. The caller uses it to detect that the log was truncated. */
    public int lastEpoch() {
        return lastEpoch;
    }

    public long heapBytes() {
        return recent.heapBytes();
    }

    /** Returns the size that the indexed batches had. If the log is now much smaller, most entries are stale. */
    public long logBytes() {
        return recentLogBytes + runs.stream().mapToLong(Run::logBytes).sum();
    }

    /** Closes the open files. A later look-up opens them again. */
    public void closeFiles() {
        runs.forEach(run -> openRuns.close(this, run));
    }

    /** Drops all entries. The index continues at this offset. */
    public void reset(long offset) {
        closeFiles();
        runs.clear();
        endOffset = offset;
        lastEpoch = NO_EPOCH;
        clearBuffer();
        deleteDurably(disk.list(directory));
    }

    /**
     * Deletes run files and syncs the directory. A run of a truncated log must not come back after a crash, because
     * newer runs would make it look valid.
     */
    private void deleteDurably(List<String> names) {
        if (!names.isEmpty()) {
            names.forEach(name -> disk.delete(directory.resolve(name)));
            disk.syncDirectory(directory);
        }
    }

    /** Deletes the runs that retention has emptied. Returns false if the index does not cover the log's start, and was reset to it. */
    public boolean retainFrom(long logStartOffset) {
        if (logStartOffset < startOffset() || logStartOffset > endOffset) {
            reset(logStartOffset);
            return false;
        }
        while (!runs.isEmpty() && runs.getFirst().until() <= logStartOffset) {
            openRuns.close(this, runs.getFirst());
            disk.delete(directory.resolve(runs.removeFirst().name()));
        }
        return true;
    }

    /** Indexes whole batches that a read at {@link #endOffset} returned. */
    public void add(ByteBuffer batches) {
        RecordBatchView batch = new RecordBatchView().over(batches);
        try (BufferSupplier buffers = BufferSupplier.create()) {
            while (batch.next()) {
                if (batch.nextOffset() > endOffset) {
                    if (!batch.isControl()) {
                        add(batch, buffers);
                    }
                    endOffset = batch.nextOffset();
                    lastEpoch = batch.partitionLeaderEpoch();
                    recentLogBytes += batch.sizeInBytes();
                }
            }
        }
        if (recentLogBytes >= MAX_BUFFERED_LOG_BYTES) {
            flush();
        }
    }

    private void add(RecordBatchView batch, BufferSupplier buffers) {
        try {
            if (batch.isCompressed()) {
                addCompressed(batch, buffers);
            } else {
                addUncompressed(batch);
            }
        } catch (InvalidRecordException unreadable) {
            // Readers with the same size limit cannot get past this record either, and they report it.
        }
    }

    private void addUncompressed(RecordBatchView batch) {
        int epoch = batch.partitionLeaderEpoch();
        for (RecordView record = new RecordView(batch); record.next(); ) {
            if (record.keyLength() >= 0) {
                add(batch.buffer(), record.keyPosition(), record.keyLength(), record.offset(), epoch);
            }
        }
    }

    private void addCompressed(RecordBatchView view, BufferSupplier buffers) {
        SnappyBlocks.check(view);
        RecordBatch batch =
                MemoryRecords.readableRecords(view.slice()).batchIterator().next();
        try (CloseableIterator<Record> records = batch.streamingIterator(buffers, config.recordBytes())) {
            while (records.hasNext()) {
                Record record = records.next();
                if (record.hasKey()) {
                    ByteBuffer key = record.key();
                    add(key, key.position(), key.remaining(), record.offset(), batch.partitionLeaderEpoch());
                }
            }
        }
    }

    private void add(ByteBuffer buffer, int keyPosition, int keyLength, long offset, int epoch) {
        if (offset >= endOffset) {
            if (recent.heapBytes() >= config.bufferBytes()) {
                flush();
            }
            recent.add(buffer, keyPosition, keyLength, offset);
            endOffset = offset + 1;
            lastEpoch = epoch;
        }
    }

    /** Writes the buffer as a run. */
    public void flush() {
        if (endOffset > recentFrom) {
            runs.add(write(recentFrom, recentLogBytes, recent::writeTo));
            clearBuffer();
            merge();
        }
    }

    private void clearBuffer() {
        recent = new RecentKeys();
        recentFrom = endOffset;
        recentLogBytes = 0;
    }

    /** Merges the newest runs if they outweigh the oldest of them, so an entry is rewritten a logarithmic number of times. */
    private void merge() {
        int first = runs.size();
        long newerBytes = 0;
        for (int i = runs.size() - 1; i >= 0 && newerBytes + runs.get(i).sizeBytes() <= config.runBytes(); i--) {
            if (2 * runs.get(i).sizeBytes() <= newerBytes) {
                first = i;
            }
            newerBytes += runs.get(i).sizeBytes();
        }
        List<Run> tail = runs.subList(first, runs.size());
        if (tail.size() < MIN_MERGED_RUNS) {
            return;
        }
        List<Run> sources = List.copyOf(tail);
        List<DiskFile> files = new ArrayList<>();
        Run merged;
        try {
            sources.forEach(run -> files.add(open(run)));
            long logBytes = sources.stream().mapToLong(Run::logBytes).sum();
            merged = write(sources.getFirst().from(), logBytes, writer -> writer.merge(sources, files));
        } finally {
            files.forEach(DiskFile::close);
        }
        sources.forEach(run -> openRuns.close(this, run));
        tail.clear();
        runs.add(merged);
        sources.forEach(run -> disk.delete(directory.resolve(run.name())));
    }

    /** Writes a run that ends at {@link #endOffset}. */
    private Run write(long from, long logBytes, Consumer<RunWriter> entries) {
        disk.createDirectories(directory);
        if (disk.usableBytes(directory) < config.minFreeBytes()) {
            throw new StorageException(StorageException.Kind.NO_SPACE, "the disk has no space for " + directory);
        }
        Path path = directory.resolve(Run.name(from, endOffset));
        try (DiskFile file = disk.open(path, Disk.OpenMode.TRUNCATE)) {
            RunWriter writer = new RunWriter(file, from);
            entries.accept(writer);
            return writer.finish(endOffset, lastEpoch, logBytes);
        } catch (StorageException e) {
            disk.delete(path);
            throw e;
        }
    }

    private DiskFile open(Run run) {
        return disk.open(directory.resolve(run.name()), Disk.OpenMode.READ);
    }

    /**
     * Looks up keys. Returns empty if the caller must scan the log at the start of the query: that part is not indexed, or a prefix
     * matches much of it.
     *
     * @param emptyUntil the log has no record from {@link #endOffset} to before this offset
     */
    public Optional<KeyHits> find(KeyQuery query, long emptyUntil) {
        long end = Math.max(endOffset, emptyUntil);
        long from = Math.max(query.from(), startOffset());
        long until = Math.min(query.until(), end);
        if (from >= until || (query.newestFirst() ? until < query.until() : from > query.from())) {
            return Optional.empty();
        }
        Lookup lookup = new Lookup(query);
        if (query.newestFirst()) {
            recent.search(lookup, query);
        }
        for (Run run : query.newestFirst() ? runs.reversed() : runs) {
            if (!lookup.isFull() && run.from() < until && run.until() > from && !search(lookup, run)) {
                long edge = query.newestFirst() ? run.until() : run.from();
                return edge > from && edge < until ? Optional.of(lookup.hits(edge)) : Optional.empty();
            }
        }
        if (!query.newestFirst()) {
            recent.search(lookup, query);
        }
        return Optional.of(lookup.hits(query.newestFirst() ? from : until));
    }

    private boolean search(Lookup lookup, Run run) {
        return lookup.search(openRuns.reader(this, run, this::open));
    }
}
