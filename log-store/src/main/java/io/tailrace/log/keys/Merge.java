// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.keys;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Merges adjacent runs into a new one, in short steps. It holds no open file and no buffer between steps, so any number of merges can be
 * in progress. The new file has no trailer until the last step, and is deleted if the index is opened before that.
 */
final class Merge {

    private final List<Run> sources;
    private final long from;
    private final RunWriter writer;

    /** For each source, the number of the leaf at which the next step continues. */
    private final int[] nextLeaves;

    /** For each source, the number of entries in that leaf that are already merged. */
    private final int[] mergedEntries;

    private boolean isStarted;

    /** @param from the first offset of the new run. It lies in the first source, whose entries below it are dropped */
    Merge(List<Run> sources, long from) {
        this.sources = List.copyOf(sources);
        this.from = from;
        this.writer = new RunWriter(from);
        this.nextLeaves = new int[sources.size()];
        this.mergedEntries = new int[sources.size()];
    }

    List<Run> sources() {
        return sources;
    }

    /** Returns the name of the new file. */
    String name() {
        return Run.name(from, sources.getLast().until());
    }

    /** Writes up to {@code maxLeaves} leaves or one inner node. Returns the new run if it is complete. */
    Optional<Run> step(Disk disk, Path directory, int maxLeaves) {
        Disk.OpenMode mode = isStarted ? Disk.OpenMode.WRITE : Disk.OpenMode.TRUNCATE;
        isStarted = true;
        try (DiskFile target = disk.open(directory.resolve(name()), mode);
                Cursors cursors = new Cursors()) {
            cursors.open(disk, directory);
            if (writer.step(target, cursors, maxLeaves)) {
                return Optional.empty();
            }
            Run last = sources.getLast();
            return Optional.of(writer.finish(target, last.until(), last.lastEpoch(), logBytes()));
        }
    }

    /** Estimates the size of the batches that the new run covers, assuming that the dropped records had the average size. */
    private long logBytes() {
        Run first = sources.getFirst();
        return sources.stream().mapToLong(Run::logBytes).sum() - (long) (first.logBytes() * first.shareBelow(from));
    }

    /** Reads the entries of all sources in ascending order, during one step. */
    private final class Cursors implements RunWriter.Entries, AutoCloseable {
        private final List<DiskFile> files = new ArrayList<>();

        /** The cursors that have entries left, sorted by their current entries. With so few, insertion is faster than a heap. */
        private final Cursor[] sorted = new Cursor[sources.size()];

        private int count;

        void open(Disk disk, Path directory) {
            for (int source = 0; source < sources.size(); source++) {
                Run run = sources.get(source);
                if (nextLeaves[source] < run.leaves()) {
                    files.add(disk.open(directory.resolve(run.name()), Disk.OpenMode.READ));
                    Cursor cursor = new Cursor(source, files.getLast());
                    if (cursor.next()) {
                        sorted[count++] = cursor;
                    }
                }
            }
            Arrays.sort(sorted, 0, count, (a, b) -> a.leaf.compareTo(b.leaf));
        }

        @Override
        public boolean fill(Block target) {
            while (count > 0 && !target.isFull()) {
                Cursor least = sorted[0];
                least.copyTo(target);
                if (!least.next()) {
                    System.arraycopy(sorted, 1, sorted, 0, --count);
                } else if (!least.leaf.repeatsTerm()) {
                    // A cursor that repeats its term stays first, because the offset ranges of the sources do not
                    // overlap.
                    reinsertFirst();
                }
            }
            return count > 0;
        }

        private void reinsertFirst() {
            Cursor moved = sorted[0];
            int place = 0;
            for (; place + 1 < count && sorted[place + 1].leaf.compareTo(moved.leaf) < 0; place++) {
                sorted[place] = sorted[place + 1];
            }
            sorted[place] = moved;
        }

        @Override
        public void close() {
            files.forEach(DiskFile::close);
        }
    }

    /** A cursor over the entries of one source that are not merged yet. It records its progress for the next step. */
    private final class Cursor {
        private final int source;
        private final Run run;
        private final DiskFile file;
        private final Block leaf = new Block();

        Cursor(int source, DiskFile file) {
            this.source = source;
            this.run = sources.get(source);
            this.file = file;
            leaf.read(file, run, nextLeaves[source]);
            for (int i = 0; i < mergedEntries[source]; i++) {
                leaf.next();
            }
        }

        /** Moves to the next entry. Returns false after the last one. */
        boolean next() {
            while (!leaf.next()) {
                mergedEntries[source] = 0;
                if (++nextLeaves[source] == run.leaves()) {
                    return false;
                }
                leaf.read(file, run, nextLeaves[source]);
            }
            return true;
        }

        void copyTo(Block target) {
            if (leaf.offset() >= from) {
                target.add(leaf.term(), 0, leaf.termLength(), leaf.offset());
            }
            mergedEntries[source]++;
        }
    }
}
