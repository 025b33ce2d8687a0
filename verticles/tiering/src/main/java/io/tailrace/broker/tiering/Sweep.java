// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.broker.store.DamagedObjectException;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import io.tailrace.cluster.replication.DeletionRule;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * Deletes garbage from the remote store: the objects that {@link DeletionRule} releases under the given metadata image.
 *
 * <p>This is safe with an outdated image, so a former leader that still sweeps does no harm. Files whose names are not
 * in Tailrace's format are left alone, and so are the folders of other clusters. Nothing is deleted while the store is {@linkplain StoreAhead ahead}. The methods do
 * blocking I/O.
 */
record Sweep(ClusterFolder folder, ClusterImage image) {
    /** The maximum number of deletions after one listing. It keeps a step short, so that sweeps take turns. */
    static final int MAX_DELETIONS = 256;

    private static final int MAX_MISSING = 10_000;

    /**
     * @param isComplete false if garbage remains, and so the sweep must be repeated
     * @param missing the spans that lack objects in the store
     */
    record Result(boolean isComplete, List<RemoteSpan> missing) {}

    /** Applies the predicate to each object of a log. Returns false if garbage remains that it has to delete. */
    private interface Pass {
        boolean run(Predicate<LogFolder.Leaf> isGarbage) throws IOException;
    }

    /** Sums up the objects that a listing has found in the offset range of one span. */
    private static final class Tally {
        private final LongStream.Builder endOffsets = LongStream.builder();
        private long count;
        private long bytes;

        void add(LogFolder.Leaf leaf) {
            endOffsets.add(leaf.endOffset());
            count++;
            bytes += leaf.recordBytes();
        }

        /**
         * Returns true if there are too many objects, or if an orphan makes up for a missing object. In that case the
         * sizes do not add up, or the orphan ends at the same offset as the upload that has replaced it. Call it once.
         */
        boolean suggestsOrphan(RemoteSpan span) {
            if (count != span.objectCount()) {
                return count > span.objectCount();
            }
            long[] ends = endOffsets.build().sorted().toArray();
            return bytes != span.bytes() || IntStream.range(1, ends.length).anyMatch(i -> ends[i] == ends[i - 1]);
        }
    }

    /** Deletes the folders of remote logs that the metadata no longer has, and returns how many it found. */
    int endedLogs() throws IOException {
        if (new StoreAhead(folder).isMarked()) {
            return 0;
        }
        List<LogFolder> ended = new ArrayList<>();
        folder.list("", name -> LogFolder.parse(name).filter(this::hasEnded).ifPresent(ended::add));
        for (LogFolder log : ended) {
            boolean isEmpty;
            do {
                isEmpty = deleteIf(log, any -> true);
            } while (!isEmpty);
            try {
                folder.delete(log.name());
            } catch (DirectoryNotEmptyException foreignFiles) {
                // The folder has a foreign file, or an upload has just completed. The next sweep deletes that upload.
            }
        }
        return ended.size();
    }

    private boolean hasEnded(LogFolder log) {
        return DeletionRule.hasEnded(
                log.generation(), image.remote().log(log.topicId(), log.partition()), image.version());
    }

    /**
     * Deletes a partition's expired objects, and its orphans: objects that were uploaded but never registered in the
     * metadata.
     *
     * <p>The index of a merged span is read only if the names in the span's range suggest an orphan or a loss, or if the
     * span has partly expired. So a typical sweep lists the folder once and downloads nothing.
     */
    Result log(PartitionKey partition) throws IOException {
        RemoteLog log = image.remote().log(partition.topicId(), partition.partition());
        if (log == null || new StoreAhead(folder).isMarked()) {
            return new Result(true, List.of());
        }
        LogFolder logFolder = LogFolder.of(partition, log);
        int leaderEpoch = partition.in(image).orElseThrow().leaderEpoch();
        return compare(folder, logFolder, log, leaderEpoch, isGarbage -> deleteIf(logFolder, isGarbage));
    }

    /** Returns the spans of a log that lack objects, and deletes nothing. */
    static List<RemoteSpan> missing(ClusterFolder folder, LogFolder logFolder, RemoteLog log) throws IOException {
        Pass listing = isGarbage -> {
            folder.listObjects(logFolder, leaf -> {
                boolean unused = isGarbage.test(leaf);
            });
            return true;
        };
        return compare(folder, logFolder, log, 0, listing).missing();
    }

    private static Result compare(ClusterFolder folder, LogFolder logFolder, RemoteLog log, int leaderEpoch, Pass pass)
            throws IOException {
        List<RemoteSpan> missing = new ArrayList<>();
        List<RemoteSpan> spans = log.spans();
        do {
            NavigableMap<Long, RemoteSpan> byEnd = new TreeMap<>();
            spans.forEach(span -> byEnd.put(span.endOffset(), span));
            Map<RemoteSpan, Tally> tallies = new HashMap<>();
            boolean isComplete = pass.run(leaf -> {
                Map.Entry<Long, RemoteSpan> next = byEnd.ceilingEntry(leaf.endOffset());
                // An object within the log has no place here if an earlier pass of this loop has checked it.
                RemoteSpan place =
                        next == null || next.getValue().startOffset() >= leaf.endOffset() ? null : next.getValue();
                boolean isGarbage = DeletionRule.isGarbage(
                        log, leaderEpoch, leaf.endOffset(), leaf.leaderEpoch(), place, span -> leaf.name()
                                .equals(LogFolder.leaf(span)));
                if (!isGarbage && place != null) {
                    tallies.computeIfAbsent(place, first -> new Tally()).add(leaf);
                }
                return isGarbage;
            });
            if (!isComplete) {
                return new Result(false, missing);
            }
            List<RemoteSpan> doubtful = new ArrayList<>();
            for (RemoteSpan span : spans) {
                Tally tally = tallies.computeIfAbsent(span, none -> new Tally());
                boolean isPartlyDeleted = span.isGroup() && span.startOffset() < log.startOffset();
                boolean isIncomplete = tally.count < span.objectCount();
                boolean isLost = !span.isGroup() || tally.count == 0;
                if (!isLost && (isPartlyDeleted || isIncomplete || tally.suggestsOrphan(span))) {
                    try {
                        doubtful.addAll(folder.members(logFolder, span));
                    } catch (DamagedObjectException unlisted) {
                        isLost = true;
                        isIncomplete = true;
                    }
                }
                if (isLost && isIncomplete && missing.size() < MAX_MISSING) {
                    missing.add(span);
                }
            }
            doubtful.removeIf(span -> span.endOffset() <= log.startOffset());
            spans = doubtful;
        } while (!spans.isEmpty());
        return new Result(true, missing);
    }

    /** Lists a folder and deletes garbage in it. Returns false if more may remain. */
    private boolean deleteIf(LogFolder log, Predicate<LogFolder.Leaf> isGarbage) throws IOException {
        List<String> garbage = new ArrayList<>();
        String own = log.name();
        folder.listObjects(log, leaf -> {
            if (isGarbage.test(leaf) && log.folderOf(leaf.endOffset()).equals(own) && garbage.size() < MAX_DELETIONS) {
                garbage.add(leaf.name());
            }
        });
        for (String name : garbage) {
            folder.delete(log.resolve(name));
        }
        return garbage.size() < MAX_DELETIONS;
    }
}
