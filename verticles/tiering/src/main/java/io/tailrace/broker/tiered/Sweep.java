// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiered;

import io.tailrace.broker.store.DamagedObjectException;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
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
 * Deletes garbage from the remote store: objects that the given metadata image does not reference, and that no later
 * image can reference.
 *
 * <p>This is safe with an outdated image, so a former leader that still sweeps does no harm. Files whose names are not
 * in Tailrace's format are left alone. The methods do blocking I/O.
 */
record Sweep(ClusterFolder folder, ClusterImage image) {
    /**
     * The maximum number of object names to collect for deletion in one listing, which bounds the memory. If there are
     * more, the folder is listed again.
     */
    private static final int MAX_NAMES = 10_000;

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
        List<LogFolder> ended = new ArrayList<>();
        folder.list("", name -> LogFolder.parse(name).filter(this::hasEnded).ifPresent(ended::add));
        for (LogFolder log : ended) {
            deleteIf(log, any -> true);
            try {
                folder.delete(log.name());
            } catch (DirectoryNotEmptyException foreignFiles) {
                // The folder has a foreign file, or an upload has just completed. The next sweep deletes that upload.
            }
        }
        return ended.size();
    }

    /**
     * Returns true if the log that owns this folder no longer exists. A generation above the image's version means that
     * the log was created after the image, so its folder must stay.
     */
    private boolean hasEnded(LogFolder log) {
        RemoteLog current = image.remote().log(log.topicId(), log.partition());
        return log.generation() <= image.version() && (current == null || current.generation() != log.generation());
    }

    /**
     * Deletes a partition's expired objects, and its orphans: objects that were uploaded but never registered in the
     * metadata.
     *
     * <p>The index of a merged span is read only if the names in the span's range suggest an orphan or a loss, or if the
     * span has partly expired. So a typical sweep lists the folder once and downloads nothing.
     *
     * @return the spans that lack objects in the store; at most {@link #MAX_NAMES}
     */
    List<RemoteSpan> log(PartitionKey partition) throws IOException {
        RemoteLog log = image.remote().log(partition.topicId(), partition.partition());
        if (log == null) {
            return List.of();
        }
        LogFolder logFolder = LogFolder.of(partition, log);
        int leaderEpoch = partition.in(image).orElseThrow().leaderEpoch();
        List<RemoteSpan> missing = new ArrayList<>();
        List<RemoteSpan> spans = log.spans();
        do {
            NavigableMap<Long, RemoteSpan> byEnd = new TreeMap<>();
            spans.forEach(span -> byEnd.put(span.endOffset(), span));
            Map<RemoteSpan, Tally> tallies = new HashMap<>();
            deleteIf(logFolder, tallies::clear, leaf -> {
                if (leaf.endOffset() <= log.startOffset()) {
                    return true;
                }
                if (leaf.endOffset() > log.endOffset()) {
                    // The object lies beyond the end of the remote log. Keep it if the current leader has uploaded it,
                    // because that leader may be about to register it.
                    return leaf.leaderEpoch() < leaderEpoch;
                }
                Map.Entry<Long, RemoteSpan> next = byEnd.ceilingEntry(leaf.endOffset());
                if (next == null || next.getValue().startOffset() >= leaf.endOffset()) {
                    return false; // an earlier pass of this loop has already checked the object
                }
                RemoteSpan span = next.getValue();
                boolean isOrphan = !span.isGroup() && !leaf.name().equals(LogFolder.leaf(span));
                if (!isOrphan) {
                    tallies.computeIfAbsent(span, first -> new Tally()).add(leaf);
                }
                return isOrphan;
            });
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
                if (isLost && isIncomplete && missing.size() < MAX_NAMES) {
                    missing.add(span);
                }
            }
            doubtful.removeIf(span -> span.endOffset() <= log.startOffset());
            spans = doubtful;
        } while (!spans.isEmpty());
        return missing;
    }

    private void deleteIf(LogFolder log, Predicate<LogFolder.Leaf> isGarbage) throws IOException {
        deleteIf(log, () -> {}, isGarbage);
    }

    private void deleteIf(LogFolder log, Runnable beforeListing, Predicate<LogFolder.Leaf> isGarbage)
            throws IOException {
        List<String> garbage = new ArrayList<>();
        do {
            garbage.clear();
            beforeListing.run();
            folder.list(log.name(), name -> {
                if (LogFolder.Leaf.parse(name).filter(isGarbage).isPresent() && garbage.size() < MAX_NAMES) {
                    garbage.add(name);
                }
            });
            for (String name : garbage) {
                folder.delete(log.resolve(name));
            }
        } while (garbage.size() == MAX_NAMES);
    }
}
