// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.keys;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.OwnFiles;
import io.tailrace.log.disk.StorageException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The files of one {@link KeyIndex}: at most {@link MergePolicy#MAX_RUNS} runs with adjoining offset ranges, and the merges between them.
 * While a long merge is in progress, the runs after its sources are merged among themselves.
 */
final class RunChain {

    /** The oldest run is rewritten when retention has deleted this share of its offsets. */
    private static final double MAX_EXPIRED_SHARE = 0.25;

    private final Disk disk;
    private final Path directory;
    private final KeyIndex.Config config;
    private final OpenRuns openRuns;
    private final List<Run> runs = new ArrayList<>();

    /** The merges in progress, in the order of their sources. Only the last one advances, as it is usually the shortest. */
    private final Deque<Merge> merges = new ArrayDeque<>();

    /** Large files that are no longer needed. They are truncated in steps, because deleting one at once delays the syncs of the logs. */
    private final Deque<Path> obsolete = new ArrayDeque<>();

    private long logStartOffset;

    /** Loads the runs in a directory, and deletes the files that do not continue the chain or exceed its maximum length. */
    RunChain(Disk disk, Path directory, KeyIndex.Config config, OpenRuns openRuns) {
        this.disk = disk;
        this.directory = directory;
        this.config = config;
        this.openRuns = openRuns;
        List<String> names = OwnFiles.KEY_INDEX.list(disk, directory);
        names.stream()
                .flatMap(name -> Run.load(disk, directory, name).stream())
                .sorted(Comparator.comparingLong(Run::from).thenComparingLong(run -> -run.until()))
                .forEachOrdered(run -> {
                    if (runs.isEmpty() || (run.from() == runs.getLast().until() && !isFull())) {
                        runs.add(run);
                    }
                });
        Set<String> kept = runs.stream().map(Run::name).collect(Collectors.toSet());
        deleteDurably(names.stream().filter(name -> !kept.contains(name)).toList());
    }

    /** Returns a read-only view of the runs, oldest first. */
    List<Run> runs() {
        return Collections.unmodifiableList(runs);
    }

    /** Returns true if no run may be appended until a merge has finished. */
    boolean isFull() {
        return runs.size() >= MergePolicy.MAX_RUNS;
    }

    /** Returns the reader of a run, which is valid until the next call. */
    RunReader reader(Run run) {
        return openRuns.reader(this, run, () -> disk.open(path(run), Disk.OpenMode.READ));
    }

    void closeFiles() {
        runs.forEach(run -> openRuns.close(this, run));
    }

    /** Deletes all files, and abandons the merges. */
    void clear() {
        closeFiles();
        runs.clear();
        merges.clear();
        obsolete.clear();
        logStartOffset = 0;
        deleteDurably(OwnFiles.KEY_INDEX.list(disk, directory));
    }

    /**
     * Deletes files and syncs the directory. A run of a truncated log must not come back after a crash, because newer runs would make it
     * look valid.
     */
    private void deleteDurably(List<String> names) {
        if (!names.isEmpty()) {
            names.forEach(name -> disk.delete(directory.resolve(name)));
            disk.syncDirectory(directory);
        }
    }

    /** Drops the runs that end at or before the log's start offset. If merges are in progress, that happens after them. */
    void retainFrom(long offset) {
        logStartOffset = offset;
        while (merges.isEmpty() && !runs.isEmpty() && runs.getFirst().until() <= offset) {
            discard(runs.removeFirst());
        }
    }

    /** Writes a new last run. The other parameters are those of {@link Run}. */
    void append(RunWriter.Entries entries, long from, long until, int lastEpoch, long logBytes) {
        disk.createDirectories(directory);
        requireSpace();
        Path path = directory.resolve(Run.name(from, until));
        try (DiskFile file = disk.open(path, Disk.OpenMode.TRUNCATE)) {
            RunWriter writer = new RunWriter(from);
            for (boolean hasMore = true; hasMore; ) {
                hasMore = writer.step(file, entries, Integer.MAX_VALUE);
            }
            runs.add(writer.finish(file, until, lastEpoch, logBytes));
        } catch (StorageException e) {
            disk.delete(path);
            throw e;
        }
    }

    /** See {@link KeyIndex#needsMerge}. */
    boolean needsMerge(boolean isCatchingUp) {
        return !obsolete.isEmpty() || !merges.isEmpty() || wantsNewMerge(isCatchingUp);
    }

    private boolean wantsNewMerge(boolean isCatchingUp) {
        return isOldestRunStale()
                || (idleRuns().size() > MergePolicy.TARGET_RUNS
                        && (!isCatchingUp || runs.size() >= MergePolicy.CATCH_UP_RUNS));
    }

    private boolean isOldestRunStale() {
        return merges.isEmpty() && !runs.isEmpty() && runs.getFirst().shareBelow(logStartOffset) > MAX_EXPIRED_SHARE;
    }

    /** Returns the runs after the sources of the last merge. */
    private List<Run> idleRuns() {
        int first =
                merges.isEmpty() ? 0 : runs.indexOf(merges.getLast().sources().getLast()) + 1;
        return runs.subList(first, runs.size());
    }

    /** See {@link KeyIndex#merge}. */
    boolean merge(boolean isCatchingUp) {
        if (!obsolete.isEmpty()) {
            shrinkObsolete();
            return true;
        }
        if (wantsNewMerge(isCatchingUp)) {
            List<Run> sources = MergePolicy.choose(idleRuns(), roomBytes(), isOldestRunStale());
            if (!sources.isEmpty()) {
                Run first = sources.getFirst();
                merges.add(new Merge(sources, Math.clamp(logStartOffset, first.from(), first.until() - 1)));
            }
        }
        if (!merges.isEmpty()) {
            advance(merges.getLast());
            return true;
        }
        if (isFull()) {
            throw noSpace();
        }
        return false;
    }

    private void advance(Merge merge) {
        Run merged;
        try {
            requireSpace();
            merged = merge.step(disk, directory, config.leavesPerStep()).orElse(null);
        } catch (StorageException e) {
            merges.removeLast();
            disk.delete(directory.resolve(merge.name()));
            retainFrom(logStartOffset);
            throw e;
        }
        if (merged != null) {
            merges.removeLast();
            int first = runs.indexOf(merge.sources().getFirst());
            runs.subList(first, first + merge.sources().size()).clear();
            runs.add(first, merged);
            merge.sources().forEach(this::discard);
            retainFrom(logStartOffset);
        }
    }

    private void discard(Run run) {
        openRuns.close(this, run);
        if (run.sizeBytes() > disk.pieceBytes()) {
            obsolete.add(path(run));
        } else {
            disk.delete(path(run));
        }
    }

    private void shrinkObsolete() {
        Path path = obsolete.remove();
        long size = disk.size(path) - disk.pieceBytes();
        if (size <= 0) {
            disk.delete(path);
            return;
        }
        try (DiskFile file = disk.open(path, Disk.OpenMode.WRITE)) {
            file.truncate(size);
        }
        obsolete.addFirst(path);
    }

    private Path path(Run run) {
        return directory.resolve(run.name());
    }

    /** Returns the disk space that the index may still use, which is negative if the logs need more than is free. */
    private long roomBytes() {
        return disk.usableBytes(directory) - config.minFreeBytes();
    }

    private void requireSpace() {
        if (roomBytes() < 0) {
            throw noSpace();
        }
    }

    private StorageException noSpace() {
        return new StorageException(StorageException.Kind.NO_SPACE, "the disk has no space for " + directory);
    }
}
