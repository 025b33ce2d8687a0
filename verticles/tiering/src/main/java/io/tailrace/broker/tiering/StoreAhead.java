// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.broker.store.DamagedObjectException;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Detects a store that has objects from a later state of the cluster, as after its disks were reverted to a snapshot.
 * Those objects look like orphans once the metadata has caught up, so the finding is marked in the store, and no sweep
 * deletes anything until an operator removes the mark.
 *
 * <p>An outdated image gives the same evidence. So the caller must confirm with the controller that its metadata is
 * current before it sets the mark. The methods do blocking I/O.
 */
record StoreAhead(ClusterFolder folder) {
    static final String MARK = "ahead";

    boolean isMarked() throws IOException {
        return folder.exists(MARK);
    }

    void mark() throws IOException {
        folder.writeNote(MARK);
    }

    /** Returns the greatest generation of the logs in the store. None is greater than the version of the metadata. */
    long newestGeneration() throws IOException {
        AtomicLong newest = new AtomicLong(-1);
        folder.list("", name -> LogFolder.parse(name)
                .ifPresent(log -> newest.accumulateAndGet(log.generation(), Math::max)));
        return newest.get();
    }

    /** An object that the metadata does not list. */
    record Unlisted(RemoteSpan span, List<ObjectIndex.Block> blocks) {}

    /** Returns the intact object that reaches farthest beyond a log, if it begins at the log's end. */
    Optional<Unlisted> nextObject(LogFolder logFolder, RemoteLog log) throws IOException {
        Optional<LogFolder.Leaf> last = farthest(logFolder, log, leaf -> {});
        try {
            RemoteSpan span = last.isEmpty() ? null : folder.span(logFolder, last.get(), 0);
            return span == null || span.startOffset() != log.endOffset()
                    ? Optional.empty()
                    : Optional.of(
                            new Unlisted(span, folder.index(logFolder, span).blocks()));
        } catch (DamagedObjectException failedUpload) {
            return Optional.empty();
        }
    }

    /** Visits the objects that end beyond a log, and returns the one that ends last. */
    private Optional<LogFolder.Leaf> farthest(LogFolder logFolder, RemoteLog log, Consumer<LogFolder.Leaf> visitor)
            throws IOException {
        AtomicReference<LogFolder.Leaf> farthest = new AtomicReference<>();
        folder.list(logFolder.name(), name -> LogFolder.Leaf.parse(name)
                .filter(leaf -> leaf.endOffset() > log.endOffset() && !leaf.isUnfinished())
                .ifPresent(leaf -> {
                    visitor.accept(leaf);
                    farthest.updateAndGet(
                            known -> known == null || leaf.endOffset() > known.endOffset() ? leaf : known);
                }));
        return Optional.ofNullable(farthest.get());
    }

    /**
     * Returns true if a log has an object that no failed upload can have left. Such an upload has at most the leader's
     * epoch, and starts at most at the end of the log. The caller must have no upload of its own in flight.
     */
    boolean hasLaterObjects(LogFolder logFolder, RemoteLog log, int leaderEpoch) throws IOException {
        AtomicLong newestEpoch = new AtomicLong(-1);
        LogFolder.Leaf last = farthest(
                        logFolder, log, leaf -> newestEpoch.accumulateAndGet(leaf.leaderEpoch(), Math::max))
                .orElse(null);
        try {
            return newestEpoch.get() > leaderEpoch
                    || (last != null && folder.span(logFolder, last, 0).startOffset() > log.endOffset());
        } catch (DamagedObjectException failedUpload) {
            return false;
        }
    }
}
