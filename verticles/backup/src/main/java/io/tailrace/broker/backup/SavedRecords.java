// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.format.BackupFolder;
import io.tailrace.broker.backup.format.Catalog;
import io.tailrace.broker.backup.format.PartitionCopy;
import io.tailrace.broker.backup.format.RestorePoint;
import io.tailrace.broker.backup.format.RestoredBatches;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.protocol.record.RecordBatchView;
import io.tailrace.protocol.time.SteadyClock;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Gives tiered storage access to the records in this cluster's backup. Thread-safe. */
public final class SavedRecords {
    /** Receives whole batches. The buffer is valid only during the call. */
    @FunctionalInterface
    public interface Visitor {
        /** Returns false to end the read. */
        boolean visit(ByteBuffer batches) throws IOException;
    }

    /** Leaves {@link RestoredBatches#read} early. */
    private static final class ReadEnded extends IOException {
        private static final long serialVersionUID = 1L;
    }

    private final BackupDependencies services;
    private final long intervalMs;

    /** How far this node has uploaded the partitions that it leads, to the folder {@link #folderName}. */
    private final Map<PartitionKey, Long> copiedEnds = new ConcurrentHashMap<>();

    private volatile String folderName = "";
    private volatile @Nullable FolderCache folders;

    /** Spares a series of repairs from listing the store for each object. */
    private SoftReference<Catalog> newest = new SoftReference<>(null);

    private long newestMs;

    SavedRecords(BackupDependencies services, long intervalMs) {
        this.services = services;
        this.intervalMs = intervalMs;
    }

    void start(FolderCache opened) {
        folders = opened;
    }

    /** Returns the offset up to which the backup has a partition that this node leads; 0 while that is unknown. */
    public long copiedEnd(PartitionKey partition) {
        return copiedEnds.getOrDefault(partition, 0L);
    }

    /** Notes the progress of an upload. Only one thread at a time may call this. */
    void onUploaded(BackupCall.UploadRanges request, BackupCall.Uploaded result) {
        ClusterImage image = services.metadata().image();
        boolean isNewFolder = !request.folder().equals(folderName);
        folderName = request.folder();
        copiedEnds.keySet().removeIf(key -> isNewFolder || key.in(image).isEmpty());
        for (int i = 0; i < result.ranges().size(); i++) {
            BackupCall.Wanted range = request.ranges().get(i);
            copiedEnds.merge(
                    range.partition(), ExtentCopier.end(range, result.ranges().get(i)), Math::max);
        }
    }

    /** Passes on the batches from an offset up to the first one that the newest catalog lacks. Blocks. */
    public void read(PartitionKey partition, long from, Visitor visitor) throws IOException {
        FolderCache opened = folders;
        if (opened == null) {
            throw new IOException("the backup is starting");
        }
        BackupFolder folder = opened.own(services.metadata().image());
        PartitionCopy copy = catalog(folder).copies().get(partition);
        if (copy == null || from >= copy.end()) {
            return;
        }
        // A restore makes up abort markers for gaps and for the end. They must not pass for stored batches.
        long[] end = {copy.end()};
        try {
            RestoredBatches.read(
                    folder, copy.readFrom(from), List.of(), gap -> end[0] = Math.min(end[0], gap.from()), batches -> {
                        ByteBuffer stored = before(batches, end[0]);
                        if (!visitor.visit(stored.duplicate()) || stored.limit() < batches.limit()) {
                            throw new ReadEnded();
                        }
                    });
        } catch (ReadEnded expected) {
            // The visitor knows whether it has all that it needs.
        }
    }

    private static ByteBuffer before(ByteBuffer batches, long offset) {
        ByteBuffer kept = batches.duplicate().limit(batches.position());
        RecordBatchView batch = new RecordBatchView().over(batches);
        while (batch.next() && batch.baseOffset() < offset) {
            kept.limit(batch.nextPosition());
        }
        return kept;
    }

    private synchronized Catalog catalog(BackupFolder folder) throws IOException {
        Catalog catalog = newest.get();
        if (catalog == null || SteadyClock.nowMs() - newestMs > intervalMs) {
            catalog = folder.readNewest(folder.points(), (point, damage) -> {})
                    .map(RestorePoint::catalog)
                    .orElse(Catalog.EMPTY);
            newest = new SoftReference<>(catalog);
            newestMs = SteadyClock.nowMs();
        }
        return catalog;
    }
}
