// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.broker.tiering.ClusterFolder.Located;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.ReadForUpload;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import io.tailrace.log.LogRead;
import io.tailrace.log.LogSlice;
import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.SharedFile;
import io.tailrace.log.producer.TransactionMarker;
import io.tailrace.log.txn.AbortedTransaction;
import io.tailrace.protocol.record.RecordBatchView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Writes one object again from the batches in the backup. It does blocking I/O.
 *
 * <p>The object must get its original bytes, which include the aborted transactions that overlap it. Unless its own
 * index is intact, those that began earlier come from the index of the object before it. The others come from the
 * batches, which are read beyond the object's end until its open transactions have ended.
 */
final class BackupRewrite {
    private final ClusterFolder folder;
    private final PartitionKey key;
    private final RemoteLog log;
    private final LogFolder logFolder;
    private final Located object;
    private final RemoteSpan span;
    private final RecordBatchView batch = new RecordBatchView();

    /** The first offset in the object of each open transaction, by producer. */
    private final Map<Long, Long> open = new HashMap<>();

    /** The producers with a marker in the object. Their later transactions cannot have begun before it. */
    private final Set<Long> marked = new HashSet<>();

    private final List<AbortedTransaction> aborted = new ArrayList<>();
    private boolean mayHaveBegunEarlier;
    private long baseOffset = -1;
    private long endOffset;
    private long sizeBytes;
    private long maxTimestampMs = -1;

    BackupRewrite(ClusterFolder folder, PartitionKey key, RemoteLog log, Located object) {
        this.folder = folder;
        this.key = key;
        this.log = log;
        this.logFolder = LogFolder.of(key, log);
        this.object = object;
        this.span = object.span();
    }

    /**
     * Returns false if the backup lacks records of the object. Call it once.
     *
     * @param spool the name of a temporary file for the batches
     */
    boolean run(TieringDependencies dependencies, Disk disk, Path spool) throws IOException {
        SharedFile file = new SharedFile(disk.open(spool, Disk.OpenMode.TRUNCATE));
        try {
            disk.delete(spool);
            dependencies.backup().read(key, span.startOffset(), batches -> copy(batches, file));
            if (endOffset < span.endOffset()) {
                return false;
            }
            ObjectIndex original = folder.indexOrNull(logFolder, span);
            int size = span.object().recordBytes();
            List<ReadForUpload.Reply> reads = List.of(new ReadForUpload.Reply(
                    Errors.NONE,
                    new LogRead.Records(List.of(new LogSlice.OfFile(file, 0, size)), size, baseOffset, endOffset),
                    original == null ? abortedTransactions() : original.aborted(),
                    Collections.emptyNavigableMap()));
            if (sizeBytes != size
                    || endOffset != span.endOffset()
                    || maxTimestampMs > span.maxTimestampMs()
                    || (original != null && !LocalBatches.blocksOf(reads).equals(original.blocks()))) {
                throw new IOException("the backup has other records at these offsets");
            }
            new ObjectWriter(folder, logFolder, dependencies::yieldToSyncs).rewrite(object, reads);
            return true;
        } finally {
            file.release();
        }
    }

    private boolean copy(ByteBuffer batches, SharedFile file) {
        for (batch.over(batches); batch.next(); ) {
            boolean isInside = batch.baseOffset() < span.endOffset();
            if (isInside) {
                file.file().write(batch.slice(), sizeBytes);
                baseOffset = baseOffset < 0 ? batch.baseOffset() : baseOffset;
                endOffset = batch.nextOffset();
                sizeBytes += batch.sizeInBytes();
                maxTimestampMs = Math.max(maxTimestampMs, batch.maxTimestamp());
            }
            if (batch.isControl()) {
                onMarker(TransactionMarker.read(batch));
            } else if (isInside && batch.isTransactional()) {
                open.putIfAbsent(batch.producerId(), batch.baseOffset());
            }
            if (batch.nextOffset() >= span.endOffset() && open.isEmpty()) {
                return false;
            }
        }
        return true;
    }

    private void onMarker(@Nullable TransactionMarker marker) {
        if (marker == null) {
            return;
        }
        Long firstOffset = open.remove(batch.producerId());
        boolean isFirst = marked.add(batch.producerId());
        if (firstOffset != null && marker.aborted()) {
            aborted.add(
                    new AbortedTransaction(batch.producerId(), firstOffset, batch.baseOffset(), span.startOffset()));
            mayHaveBegunEarlier |= isFirst;
        }
    }

    private List<AbortedTransaction> abortedTransactions() throws IOException {
        if (!open.isEmpty()) {
            throw new IOException("the backup lacks the end of a transaction");
        }
        ObjectIndex previous = span.startOffset() > log.startOffset()
                ? folder.indexOrNull(
                        logFolder,
                        folder.locate(logFolder, log, span.startOffset() - 1).span())
                : null;
        if (previous == null) {
            if (mayHaveBegunEarlier && span.startOffset() > 0) {
                throw new IOException("the beginning of an aborted transaction is unknown");
            }
            return aborted;
        }
        List<AbortedTransaction> all = new ArrayList<>(previous.aborted());
        all.removeIf(it -> it.lastOffset() < span.startOffset());
        Set<Long> markers = new HashSet<>();
        all.forEach(it -> markers.add(it.lastOffset()));
        aborted.stream().filter(it -> !markers.contains(it.lastOffset())).forEach(all::add);
        return all;
    }
}
