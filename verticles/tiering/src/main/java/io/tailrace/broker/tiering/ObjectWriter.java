// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.broker.store.ObjectStore;
import io.tailrace.cluster.bus.ReadForUpload;
import io.tailrace.cluster.metadata.RemoteChange;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import io.tailrace.log.txn.AbortedTransaction;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Uploads batches of the local log as one remote object, and downloads the object again to verify it. It does blocking
 * I/O. Its thread must not be interrupted, because an interrupt closes the segment's file channel.
 *
 * <p>The methods throw {@link io.tailrace.log.disk.StorageException} if the local log is corrupt or unreadable.
 *
 * @param afterRead is called with the duration of each segment read, in nanoseconds; it pauses the upload if producers
 *     need the disk
 */
record ObjectWriter(ClusterFolder folder, LogFolder logFolder, LongConsumer afterRead) {
    /**
     * The maximum size of a block, the unit in which objects are downloaded. A larger batch gets a block of its own.
     */
    static final int BLOCK_BYTES = 1 << 20;

    /**
     * Uploads and verifies a new object, and returns the metadata change that appends it to the remote log.
     *
     * @param leaderEpoch the epoch in which this node leads the partition
     */
    RemoteChange.Add write(RemoteLog log, ReadForUpload.Reply read, int leaderEpoch, long nonce, long nowMs)
            throws IOException {
        BlockCopier copier = new BlockCopier(List.of(read), afterRead);
        String name =
                logFolder.resolve(LogFolder.leaf(read.records().endOffset(), leaderEpoch, nonce, copier.sizeBytes()));
        ObjectIndex index;
        RemoteSpan span;
        try (ObjectStore.Upload upload = folder.upload(name)) {
            List<ObjectIndex.Block> blocks = copier.copyTo(upload);
            long newestMs = newestMs(blocks);
            index = new ObjectIndex(
                    log.endOffset(), newestMs < 0 ? nowMs : newestMs, blocks, read.aborted(), log.nextSiblings());
            byte[] encoded = index.encode();
            upload.write(encoded, encoded.length);
            upload.finish();
            span = index.span(new RemoteSpan.ObjectRef(leaderEpoch, nonce, copier.sizeBytes(), encoded.length), 0);
        }
        try {
            folder.verify(name, index, span.object());
        } catch (IOException failed) {
            // The controller has never heard of this object. A sweep could not tell that, and would keep it for now.
            try {
                folder.delete(name);
            } catch (IOException alsoFailed) {
                failed.addSuppressed(alsoFailed);
            }
            throw failed;
        }
        return new RemoteChange.Add(log.generation(), span, log.nextSiblings(), copier.lastEpoch());
    }

    /**
     * Writes a missing or damaged object again. It keeps its name, because the indexes of later objects may list it.
     * It must also get the same bytes, because the key and the nonces of its encryption depend only on the name.
     *
     * @param reads the adjacent parts of the local log that make up the object
     * @throws IOException also if the same bytes cannot be rebuilt
     */
    void rewrite(ClusterFolder.Located object, List<ReadForUpload.Reply> reads) throws IOException {
        RemoteSpan span = object.span();
        BlockCopier copier = new BlockCopier(reads, afterRead);
        if (copier.sizeBytes() != span.object().recordBytes()) {
            throw new IOException("the local records have another size");
        }
        List<AbortedTransaction> aborted = reads.stream()
                .flatMap(read -> read.aborted().stream())
                .distinct()
                .sorted(Comparator.comparingLong(AbortedTransaction::firstOffset))
                .toList();
        // Retention may have deleted siblings of the object. Then only its own index still lists them.
        ObjectIndex original = folder.indexOrNull(logFolder, span);
        List<RemoteSpan> before = original == null ? object.before() : original.siblings();
        String name = logFolder.resolve(LogFolder.leaf(span));
        ObjectIndex index;
        try (ObjectStore.Upload upload = folder.upload(name)) {
            index = rebuildIndex(span, before, copier.copyTo(upload), aborted);
            byte[] encoded = index.encode();
            upload.write(encoded, encoded.length);
            upload.finish();
        }
        folder.verify(name, index, span.object());
    }

    /** The size of the original index tells how many groups end with the object, and so which spans it listed. */
    private static ObjectIndex rebuildIndex(
            RemoteSpan span, List<RemoteSpan> before, List<ObjectIndex.Block> blocks, List<AbortedTransaction> aborted)
            throws IOException {
        long newestMs = newestMs(blocks);
        // An object without timestamps has the time of its upload. Its group does not keep that time exactly.
        int maxSiblings = newestMs < 0 ? 0 : before.size();
        for (int count = 0; count <= maxSiblings; count += RemoteSpan.FAN_OUT - 1) {
            ObjectIndex index = new ObjectIndex(
                    span.startOffset(),
                    newestMs < 0 ? span.maxTimestampMs() : newestMs,
                    blocks,
                    aborted,
                    before.subList(before.size() - count, before.size()));
            if (index.encode().length == span.object().indexBytes()) {
                return index;
            }
        }
        throw new IOException("its index cannot be rebuilt");
    }

    private static long newestMs(List<ObjectIndex.Block> blocks) {
        return blocks.stream().mapToLong(ObjectIndex.Block::maxTimestampMs).reduce(-1, Math::max);
    }
}
