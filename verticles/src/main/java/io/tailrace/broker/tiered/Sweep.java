// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiered;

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

/**
 * Deletes the objects that an image does not list, and that no later image can list. The image may be of any age, so a
 * deposed leader does no harm. Names that no node has written stay. Methods block.
 */
record Sweep(ClusterFolder folder, ClusterImage image) {
    /** Bounds the names in memory. A folder with more garbage is listed again. */
    private static final int MAX_NAMES = 10_000;

    /** Deletes the folders of logs that have ended, and returns their number. */
    int endedLogs() throws IOException {
        List<LogFolder> ended = new ArrayList<>();
        folder.list("", name -> LogFolder.parse(name).filter(this::hasEnded).ifPresent(ended::add));
        for (LogFolder log : ended) {
            deleteIf(log, any -> true);
            try {
                folder.delete(log.name());
            } catch (DirectoryNotEmptyException foreignFiles) {
                // An upload that ends now is deleted by the next sweep.
            }
        }
        return ended.size();
    }

    /** A log of a later generation than the image's version has begun since. */
    private boolean hasEnded(LogFolder log) {
        RemoteLog current = image.remote().log(log.topicId(), log.partition());
        return log.generation() <= image.version() && (current == null || current.generation() != log.generation());
    }

    /**
     * Deletes the expired objects and the orphans of one log. A group is examined only if the folder has another number of
     * objects for it than it should, so the usual sweep lists the folder once and reads nothing.
     *
     * @return the number of listed objects that the store lacks
     */
    long log(PartitionKey partition) throws IOException {
        RemoteLog log = image.remote().log(partition.topicId(), partition.partition());
        if (log == null) {
            return 0;
        }
        LogFolder logFolder = LogFolder.of(partition, log);
        int leaderEpoch = partition.in(image).orElseThrow().leaderEpoch();
        long missing = 0;
        List<RemoteSpan> spans = log.spans();
        do {
            NavigableMap<Long, RemoteSpan> byEnd = new TreeMap<>();
            spans.forEach(span -> byEnd.put(span.endOffset(), span));
            Map<RemoteSpan, Long> counts = new HashMap<>();
            deleteIf(logFolder, counts::clear, leaf -> {
                if (leaf.endOffset() <= log.startOffset()) {
                    return true;
                }
                if (leaf.endOffset() > log.endOffset()) {
                    return leaf.leaderEpoch() < leaderEpoch; // the current leader may be about to add its object
                }
                Map.Entry<Long, RemoteSpan> next = byEnd.ceilingEntry(leaf.endOffset());
                if (next == null || next.getValue().startOffset() >= leaf.endOffset()) {
                    return false; // an earlier round has settled it
                }
                RemoteSpan span = next.getValue();
                boolean isOrphan = !span.isGroup() && !leaf.name().equals(LogFolder.leaf(span));
                counts.merge(span, isOrphan ? 0L : 1L, Long::sum);
                return isOrphan;
            });
            List<RemoteSpan> doubtful = new ArrayList<>();
            for (RemoteSpan span : spans) {
                long lacking = span.objectCount() - counts.getOrDefault(span, 0L);
                boolean isPartlyDeleted = span.isGroup() && span.startOffset() < log.startOffset();
                if (span.isGroup() && (lacking < 0 || isPartlyDeleted)) {
                    doubtful.addAll(folder.members(logFolder, span));
                } else {
                    missing += lacking;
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
