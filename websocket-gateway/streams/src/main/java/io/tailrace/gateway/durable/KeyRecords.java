// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.cluster.bus.ByteBudget;
import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.ListOffsets;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.bus.ReadGate;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.gateway.durable.ReadRules.Message;
import io.tailrace.gateway.log.KeyIndexes;
import io.tailrace.gateway.log.LogShards;
import io.tailrace.gateway.wire.Committed;
import io.tailrace.log.keys.KeyHits;
import io.tailrace.log.keys.KeyQuery;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.internal.ContextInternal;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.CloseableIterator;

/**
 * Finds the records of a key with the key index, and reads them from the log. A look-up that cannot cover its whole range
 * fails. Confined to one event loop; workers copy and parse the batches.
 */
final class KeyRecords {

    private static final long INDEX_WAIT_MS = 3_000;
    private static final int ANY_EPOCH = -1;

    /** Records within this many offsets are read together, and such a range is read without the index. */
    private static final int NEAR_OFFSETS = 128;

    private static final int NEAR_BYTES = 128 * 1024;
    private static final int MAX_RUNNING = 16;
    private static final int MAX_WAITING = 10_000;
    private static final long STOPPED = -1;

    private final ContextInternal context;
    private final MetadataView metadata;
    private final LogShards logs;
    private final KeyIndexes indexes;
    private final Queue<Promise<Void>> waiting = new ArrayDeque<>();
    private int running;

    KeyRecords(ContextInternal context, MetadataView metadata, LogShards logs, KeyIndexes indexes) {
        this.context = context;
        this.metadata = metadata;
        this.logs = logs;
        this.indexes = indexes;
    }

    /** Returns one of the offsets that ListOffsets knows by a special timestamp. */
    Future<Long> offset(PartitionKey partition, int leaderEpoch, Isolation isolation, long timestamp) {
        return logs.ask(
                        partition,
                        new ListOffsets(isolation, List.of(new ListOffsets.Part(partition, leaderEpoch, timestamp))))
                .map(reply -> reply.results().getFirst())
                .compose(result -> result.error() == Errors.NONE
                        ? Future.succeededFuture(result.offset())
                        : unavailable(partition, result.error()));
    }

    Future<Long> logStart(PartitionKey partition) {
        return offset(partition, ANY_EPOCH, Isolation.READ_COMMITTED, ListOffsetsRequest.EARLIEST_TIMESTAMP);
    }

    private <R> Future<R> unavailable(PartitionKey partition, Errors error) {
        return Future.failedFuture("partition " + partition.partition() + " cannot be read now: " + error.name()
                + (error == Errors.KAFKA_STORAGE_ERROR ? storeHint(partition) : ""));
    }

    private String storeHint(PartitionKey partition) {
        return metadata.image().remote().log(partition.topicId(), partition.partition()) == null
                ? ""
                : "; that needs the records in the remote store, so check that the store is reachable";
    }

    /** Returns the state of a key, from its last records before an offset. */
    Future<StreamState> load(PartitionKey partition, String name, long until) {
        return logStart(partition).compose(start -> load(partition, key(name), start, until, new ArrayList<>()));
    }

    private Future<StreamState> load(
            PartitionKey partition, ByteBuffer key, long start, long until, List<StreamState> newestFirst) {
        if (until <= start || StreamState.isComplete(newestFirst)) {
            return Future.succeededFuture(StreamState.merge(newestFirst));
        }
        int limit = newestFirst.isEmpty() ? 1 : newestFirst.getFirst().sinceTable();
        List<StreamState> found = new ArrayList<>();
        return find(partition, new KeyQuery(Set.of(key), Set.of(), start, until, true, limit))
                .compose(hits -> visit(
                                partition,
                                hits.offsets(),
                                record -> !key.equals(record.key()) || found.add(StreamState.of(record)))
                        .compose(visited -> {
                            // Compaction has removed the older records if none of the offsets has one.
                            boolean isCompacted =
                                    !newestFirst.isEmpty() && !hits.offsets().isEmpty() && found.isEmpty();
                            newestFirst.addAll(found.reversed());
                            return load(partition, key, start, isCompacted ? start : hits.from(), newestFirst);
                        }));
    }

    /** Returns the first messages of a key in a range of offsets; none only if the range has none. */
    Future<List<Message>> messages(PartitionKey partition, String name, long from, long until) {
        return logStart(partition).compose(start -> messages(partition, key(name), Math.max(from, start), until));
    }

    private Future<List<Message>> messages(PartitionKey partition, ByteBuffer key, long from, long until) {
        if (from >= until) {
            return Future.succeededFuture(List.of());
        }
        Page page = new Page(key);
        Future<KeyHits> candidates = until - from <= NEAR_OFFSETS
                ? Future.succeededFuture(new KeyHits(from, until, range(from, until)))
                : find(partition, new KeyQuery(Set.of(key), Set.of(), from, until, false, ReadRules.MAX_MESSAGES));
        return candidates.compose(hits -> visit(partition, hits.offsets(), page)
                .compose(visited -> page.messages.isEmpty()
                        ? messages(partition, key, hits.until(), until)
                        : Future.succeededFuture(page.messages)));
    }

    /** Collects the messages of one reply. */
    private static final class Page implements Predicate<Record> {

        private final ByteBuffer key;
        private final List<Message> messages = new ArrayList<>();
        private long bytes;

        Page(ByteBuffer key) {
            this.key = key;
        }

        @Override
        public boolean test(Record record) {
            long number = key.equals(record.key()) ? StreamState.number(record) : 0;
            if (number > 0) {
                messages.add(new Message(record.offset(), number, ByteBuffer.wrap(Utils.toArray(record.value()))));
                bytes += record.valueSize();
            }
            return bytes < ReadRules.MAX_BYTES;
        }
    }

    static List<Long> range(long from, long until) {
        return LongStream.range(from, until).boxed().toList();
    }

    private static ByteBuffer key(String name) {
        return ByteBuffer.wrap(name.getBytes(UTF_8));
    }

    private Future<KeyHits> find(PartitionKey partition, KeyQuery query) {
        return indexes.find(partition, query, INDEX_WAIT_MS).compose(hits -> hits.map(Future::succeededFuture)
                .orElseGet(() -> Future.failedFuture(indexes.diskProblem(partition.topicId())
                        .orElse("the key index of partition " + partition.partition() + " is being built"
                                + storeHint(partition)))));
    }

    /**
     * Shows a visitor the committed records at these ascending offsets, and some between them, until it returns false.
     * The visitor runs on worker threads, one call after the other.
     */
    Future<Void> visit(PartitionKey partition, List<Long> offsets, Predicate<Record> visitor) {
        if (offsets.isEmpty()) {
            return Future.succeededFuture();
        }
        if (waiting.size() >= MAX_WAITING) {
            return Future.failedFuture("too many reads of the log are waiting");
        }
        Promise<Void> turn = context.promise();
        waiting.add(turn);
        startNext();
        return turn.future()
                .compose(started -> visit(partition, offsets, 0, visitor))
                .andThen(done -> {
                    running--;
                    context.runOnContext(later -> startNext());
                });
    }

    private void startNext() {
        if (running < MAX_RUNNING && !waiting.isEmpty()) {
            running++;
            waiting.remove().complete();
        }
    }

    private Future<Void> visit(PartitionKey partition, List<Long> offsets, int index, Predicate<Record> visitor) {
        if (index == offsets.size()) {
            return Future.succeededFuture();
        }
        long offset = offsets.get(index);
        int maxBytes = index + 1 < offsets.size() && offsets.get(index + 1) - offset <= NEAR_OFFSETS ? NEAR_BYTES : 1;
        Read.Part part = new Read.Part(partition, offset, maxBytes, ANY_EPOCH, ANY_EPOCH);
        Read read = new Read(Isolation.READ_COMMITTED, 0, new ReadGate(1), new ByteBudget(maxBytes), List.of(part));
        return logs.ask(partition, read.checked())
                .map(reply -> reply.results().getFirst())
                .compose(result -> {
                    if (result.error() == Errors.OFFSET_OUT_OF_RANGE && offset < result.logStartOffset()) {
                        return Future.succeededFuture(result.logStartOffset());
                    }
                    return result.error() != Errors.NONE
                            ? this.<Long>unavailable(partition, result.error())
                            : context.executeBlocking(() -> parse(result, offset, offsets.getLast(), visitor), false);
                })
                .compose(next -> {
                    if (next == STOPPED) {
                        return Future.succeededFuture();
                    }
                    int place = Collections.binarySearch(offsets, next);
                    return next > offset
                            ? visit(partition, offsets, place < 0 ? -place - 1 : place, visitor)
                            : unavailable(partition, Errors.OFFSET_NOT_AVAILABLE);
                });
    }

    /** Returns the offset after the batches, or {@link #STOPPED}. Releases the records. */
    private static long parse(Read.Result result, long first, long last, Predicate<Record> visitor) {
        ByteBuffer bytes;
        try {
            bytes = ByteBuffer.allocate(result.records().sizeBytes());
            result.records().slices().forEach(slice -> slice.copyTo(bytes));
        } finally {
            result.records().release();
        }
        Committed committed = new Committed(Objects.requireNonNullElse(result.aborted(), List.of()));
        long next = first;
        for (RecordBatch batch : MemoryRecords.readableRecords(bytes.flip()).batches()) {
            if (!committed.hides(batch)) {
                try (CloseableIterator<Record> records = batch.streamingIterator(BufferSupplier.NO_CACHING)) {
                    while (records.hasNext()) {
                        Record record = records.next();
                        if (record.offset() > last || record.offset() >= first && !visitor.test(record)) {
                            return STOPPED;
                        }
                    }
                }
            }
            next = batch.nextOffset();
        }
        return next;
    }
}
