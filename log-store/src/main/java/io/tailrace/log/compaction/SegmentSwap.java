// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.compaction;

import io.tailrace.log.compaction.CompactionResult.Replacement;
import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.OwnFiles;
import io.tailrace.log.segment.SegmentFiles;
import io.tailrace.protocol.record.BatchLayout;
import io.tailrace.protocol.record.RecordBatchView;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Replaces segments with a cleaned one. A crash at any point leaves either the old segments or the new one. The steps
 * and file names are Kafka's:
 *
 * <ol>
 *   <li>The cleaner has written and synced {@code x.log.cleaned} and its indexes. After a crash, recovery deletes them.
 *   <li>{@link #commit}: the indexes are renamed to {@code .swap}, then the log. <b>The log's rename, made durable, is
 *       the point of no return</b>; until then recovery deletes {@code .swap} indexes that have no log.
 *   <li>{@link #finish}: the old segments are renamed to {@code .deleted}, the indexes to their names, and the log
 *       last. After a crash, recovery finds {@code x.log.swap} and repeats this step.
 * </ol>
 *
 * <p>Each rename skips a missing source, so steps can be repeated. The producer snapshots of the replaced segments are
 * deleted too, except the first.
 *
 * <p>Blocking; on the shard's thread, or before the log is opened. A handful of renames and three directory syncs; the
 * sizes of the segments do not matter.
 */
public final class SegmentSwap {

    private SegmentSwap() {}

    /** Returns true if the file name shows that a crash interrupted a cleaning or a swap. */
    public static boolean isUnfinished(String name) {
        return name.endsWith(SegmentFiles.CLEANED) || name.endsWith(SegmentFiles.SWAP);
    }

    /**
     * Returns true if the {@code .cleaned} file of the replacement still exists. It does not if the log was reopened
     * meanwhile, which deletes such files.
     */
    public static boolean isReady(Disk disk, Path directory, Replacement replacement) {
        return disk.exists(directory.resolve(
                SegmentFiles.name(replacement.baseOffset(), SegmentFiles.LOG + SegmentFiles.CLEANED)));
    }

    /** Renames {@code .cleaned} to {@code .swap}. From then on the swap completes even after a crash. */
    public static void commit(Disk disk, Path directory, Replacement replacement) {
        if (!isReady(disk, directory, replacement)) {
            throw new IllegalStateException("there is no cleaned segment " + replacement.baseOffset());
        }
        for (String suffix : SegmentFiles.SUFFIXES) {
            if (suffix.equals(SegmentFiles.LOG)) {
                disk.syncDirectory(directory);
            }
            move(disk, directory, replacement.baseOffset(), suffix + SegmentFiles.CLEANED, suffix + SegmentFiles.SWAP);
        }
        disk.syncDirectory(directory);
    }

    /**
     * Renames the old segments to {@code .deleted}, and the {@code .swap} files to their final names.
     *
     * @return the old files, for later deletion
     */
    public static List<Path> finish(Disk disk, Path directory, Replacement replacement) {
        return finish(disk, directory, replacement.baseOffset(), replacement.replaced());
    }

    private static List<Path> finish(Disk disk, Path directory, long baseOffset, List<Long> replaced) {
        List<Path> retired = new ArrayList<>();
        for (long old : replaced) {
            for (String suffix : SegmentFiles.SUFFIXES) {
                move(disk, directory, old, suffix, suffix + SegmentFiles.REPLACED)
                        .ifPresent(retired::add);
            }
            if (old != baseOffset) {
                String snapshot = SegmentFiles.PRODUCER_SNAPSHOT;
                move(disk, directory, old, snapshot, snapshot + SegmentFiles.DELETED)
                        .ifPresent(retired::add);
            }
        }
        for (String suffix : SegmentFiles.SUFFIXES) {
            move(disk, directory, baseOffset, suffix + SegmentFiles.SWAP, suffix);
        }
        disk.syncDirectory(directory);
        return retired;
    }

    /** Removes the {@code .cleaned} files of a segment that will not be swapped in. */
    public static void discard(Disk disk, Path directory, long baseOffset) {
        SegmentFiles.SUFFIXES.forEach(
                suffix -> disk.delete(directory.resolve(SegmentFiles.name(baseOffset, suffix + SegmentFiles.CLEANED))));
    }

    /**
     * Completes or rolls back interrupted swaps. Call it before the directory's segments are listed and opened.
     *
     * @return how many swaps were completed
     */
    public static int recover(Disk disk, Path directory) {
        int completed = 0;
        for (String name : OwnFiles.LOG.list(disk, directory)) {
            if (name.endsWith(SegmentFiles.CLEANED)) {
                disk.delete(directory.resolve(name));
            }
        }
        for (String name : OwnFiles.LOG.list(disk, directory)) {
            OptionalLong swapped = SegmentFiles.offset(name, SegmentFiles.LOG + SegmentFiles.SWAP);
            if (swapped.isPresent()) {
                long base = swapped.getAsLong();
                finish(disk, directory, base, covered(disk, directory, base, endOffset(disk, directory.resolve(name))));
                completed++;
            }
        }
        for (String name : OwnFiles.LOG.list(disk, directory)) {
            if (name.endsWith(SegmentFiles.SWAP)) {
                disk.delete(directory.resolve(name));
            }
        }
        return completed;
    }

    /**
     * Returns the base offsets of the old segments that a cleaned segment replaces, which are those that start within
     * its offset range.
     *
     * <p>This can miss a last old segment whose records were all removed, because that starts exactly at the cleaned
     * segment's end. That is harmless: its values are superseded, and the next pass removes it.
     */
    private static List<Long> covered(Disk disk, Path directory, long baseOffset, long endOffset) {
        return OwnFiles.LOG.list(disk, directory).stream()
                .map(name -> SegmentFiles.offset(name, SegmentFiles.LOG))
                .filter(OptionalLong::isPresent)
                .map(OptionalLong::getAsLong)
                .filter(base -> base == baseOffset || (base > baseOffset && base < endOffset))
                .toList();
    }

    private static long endOffset(Disk disk, Path log) {
        long end = 0;
        var batch = new RecordBatchView();
        ByteBuffer header = ByteBuffer.allocate(BatchLayout.HEADER_BYTES);
        try (DiskFile file = disk.open(log, Disk.OpenMode.READ)) {
            long position = 0;
            while (file.read(header.clear(), position) == BatchLayout.HEADER_BYTES) {
                batch.at(header.flip(), 0);
                end = batch.nextOffset();
                position += batch.sizeInBytes();
            }
        }
        return end;
    }

    private static Optional<Path> move(Disk disk, Path directory, long baseOffset, String from, String to) {
        Path source = directory.resolve(SegmentFiles.name(baseOffset, from));
        Path target = directory.resolve(SegmentFiles.name(baseOffset, to));
        if (!disk.exists(source)) {
            return Optional.empty();
        }
        disk.rename(source, target);
        return Optional.of(target);
    }
}
