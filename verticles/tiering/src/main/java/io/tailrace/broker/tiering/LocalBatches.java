// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.broker.store.ObjectStore;
import io.tailrace.cluster.bus.FoundCorrupt;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.ReadForUpload;
import io.tailrace.cluster.metadata.RemoteSpan;
import io.tailrace.log.disk.StorageException;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Reads the batches of an existing object from this node's replica. */
record LocalBatches(TieringDependencies dependencies, PartitionKey key, RemoteSpan span) {
    private static final ObjectStore.Upload DISCARDED = new ObjectStore.Upload() {
        @Override
        public void write(byte[] bytes, int length) {}

        @Override
        public void finish() {}

        @Override
        public void close() {}
    };

    /** Returns the blocks that an object with these batches has. It does blocking I/O. */
    static List<ObjectIndex.Block> blocksOf(List<ReadForUpload.Reply> reads) throws IOException {
        return new BlockCopier(reads, nanos -> {}).copyTo(DISCARDED);
    }

    /**
     * Passes the batches to {@code work}, and releases them afterwards. Returns false if the replica lacks some. If the
     * work finds them corrupt, the shard is told so.
     */
    Future<Boolean> use(Function<List<ReadForUpload.Reply>, Future<Boolean>> work) {
        List<ReadForUpload.Reply> reads = new ArrayList<>();
        return collect(span.startOffset(), reads)
                .compose(isComplete -> isComplete ? work.apply(reads) : Future.succeededFuture(false))
                .andThen(done -> reads.forEach(read -> read.records().release()))
                .recover(cause -> cause instanceof StorageException it && it.kind() == StorageException.Kind.CORRUPT
                        ? dependencies
                                .bus()
                                .ask(dependencies.bus().shardOf(key), new FoundCorrupt(key))
                                .transform(reported -> Future.failedFuture(cause))
                        : Future.failedFuture(cause));
    }

    /** The batches may lie in several segments. */
    private Future<Boolean> collect(long from, List<ReadForUpload.Reply> reads) {
        if (from >= span.endOffset()) {
            return Future.succeededFuture(true);
        }
        ReadForUpload request = new ReadForUpload(
                key,
                ReadForUpload.ANY_REPLICA,
                from,
                span.endOffset(),
                span.object().recordBytes());
        return dependencies.bus().ask(dependencies.bus().shardOf(key), request).compose(read -> {
            reads.add(read);
            return read.records().isEmpty()
                    ? Future.succeededFuture(false)
                    : collect(read.records().endOffset(), reads);
        });
    }
}
