// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.tail;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.cluster.bus.ListOffsets;
import io.tailrace.cluster.bus.LogRequest;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.bus.ReadGate;
import io.tailrace.cluster.bus.ReleaseRead;
import io.tailrace.gateway.log.Later;
import io.tailrace.log.LogRead;
import io.tailrace.log.LogSlice;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** One partition that answers reads as a shard does, and remembers what readers should get. */
final class SimPartition {

    private static final long PRODUCER = 7;
    private static final long NO_TRANSACTION = Long.MAX_VALUE;

    /** The keys of all records that were ever committed, by offset. */
    final NavigableMap<Long, String> committed = new TreeMap<>();

    final Set<Long> compacted = new HashSet<>();
    long startOffset;
    long bytesRead;
    int unreleasedReads;
    int requests;

    private final List<MemoryRecords> batches = new ArrayList<>();
    private final Map<Long, String> open = new HashMap<>();
    private final NavigableMap<Long, Read.AbortedTransaction> abortsByMarker = new TreeMap<>();
    private final Map<ReadGate, Runnable> parked = new LinkedHashMap<>();
    private long endOffset;
    private long transactionOffset = NO_TRANSACTION;
    private int epoch;
    private boolean isOffline;

    long stableOffset() {
        return Math.min(endOffset, transactionOffset);
    }

    /** A record's timestamp is its offset, and its value begins with its key. */
    void append(List<String> keys, int padding, Compression compression, boolean isTransactional) {
        long base = endOffset;
        SimpleRecord[] records = new SimpleRecord[keys.size()];
        for (int i = 0; i < records.length; i++) {
            String key = keys.get(i);
            records[i] = new SimpleRecord(endOffset, key.getBytes(UTF_8), (key + " ".repeat(padding)).getBytes(UTF_8));
            (isTransactional ? open : committed).put(endOffset++, key);
        }
        transactionOffset = isTransactional ? Math.min(transactionOffset, base) : transactionOffset;
        batches.add(
                isTransactional
                        ? MemoryRecords.withTransactionalRecords(
                                base, compression, PRODUCER, (short) 0, 0, epoch, records)
                        : MemoryRecords.withRecords(base, compression, epoch, records));
        if (transactionOffset == NO_TRANSACTION) {
            wake();
        }
    }

    void endTransaction(boolean commits) {
        if (transactionOffset == NO_TRANSACTION) {
            return;
        }
        if (commits) {
            committed.putAll(open);
        } else {
            abortsByMarker.put(endOffset, new Read.AbortedTransaction(PRODUCER, transactionOffset));
        }
        EndTransactionMarker marker =
                new EndTransactionMarker(commits ? ControlRecordType.COMMIT : ControlRecordType.ABORT, 0);
        batches.add(MemoryRecords.withEndTransactionMarker(endOffset++, 0L, epoch, PRODUCER, (short) 0, marker));
        open.clear();
        transactionOffset = NO_TRANSACTION;
        wake();
    }

    /** Removes some batches, but no marker, and not the last stable one. */
    void compact(Random random) {
        batches.removeIf(records -> {
            RecordBatch batch = records.firstBatch();
            boolean isRemoved =
                    !batch.isControlBatch() && batch.nextOffset() < stableOffset() && random.nextInt(8) == 0;
            if (isRemoved) {
                LongStream.range(batch.baseOffset(), batch.nextOffset()).forEach(compacted::add);
            }
            return isRemoved;
        });
    }

    /** Ends the leadership, or begins that of a new leader. */
    void setOffline(boolean offline) {
        if (isOffline != offline) {
            isOffline = offline;
            epoch++;
            wake();
        }
    }

    private void wake() {
        List.copyOf(parked.keySet()).forEach(this::release);
    }

    private void release(ReadGate gate) {
        Optional.ofNullable(parked.remove(gate)).ifPresent(Runnable::run);
    }

    Future<?> ask(LogRequest<?> request, Later shard) {
        requests++;
        if (request instanceof ListOffsets list) {
            long offset = list.parts().getFirst().timestamp() == ListOffsetsRequest.LATEST_TIMESTAMP
                    ? stableOffset()
                    : startOffset;
            Errors error = isOffline ? Errors.NOT_LEADER_OR_FOLLOWER : Errors.NONE;
            return Future.succeededFuture(
                    new ListOffsets.Reply(List.of(new ListOffsets.Result(error, -1, offset, epoch))));
        }
        if (!(request instanceof Read read)) {
            release(((ReleaseRead) request).gate());
            return Future.succeededFuture(ReleaseRead.Reply.DONE);
        }
        Read.Part part = read.parts().getFirst();
        Promise<Read.Reply> reply = Promise.promise();
        parked.put(read.gate(), () -> reply.complete(new Read.Reply(List.of(read(part)))));
        boolean waits = !isOffline && part.fetchOffset() >= stableOffset();
        shard.after(
                waits ? TimeUnit.MILLISECONDS.toNanos(read.deadlineMs() - shard.nowMs()) : 0,
                () -> release(read.gate()));
        return reply.future();
    }

    private Read.Result read(Read.Part part) {
        long offset = part.fetchOffset();
        long stable = stableOffset();
        if (isOffline || offset < startOffset) {
            Errors error = isOffline ? Errors.NOT_LEADER_OR_FOLLOWER : Errors.OFFSET_OUT_OF_RANGE;
            return new Read.Result(error, LogRead.Records.empty(offset), endOffset, -1, startOffset, null, null);
        }
        List<MemoryRecords> found = new ArrayList<>();
        int size = 0;
        int first = batches.size();
        while (first > 0
                && (first == batches.size() || batches.get(first).firstBatch().baseOffset() >= offset)) {
            first--;
        }
        for (MemoryRecords records : batches.subList(first, batches.size())) {
            RecordBatch batch = records.firstBatch();
            if (batch.baseOffset() < offset
                    && part.lastFetchedEpoch() >= 0
                    && part.lastFetchedEpoch() < batch.partitionLeaderEpoch()) {
                throw new AssertionError("a shard would report a truncation for " + part);
            }
            if (batch.nextOffset() > offset && batch.baseOffset() < stable && size < part.maxBytes()) {
                found.add(records);
                size += records.sizeInBytes();
            }
        }
        if (found.isEmpty()) {
            return Read.Result.nothing(endOffset, stable, startOffset, true);
        }
        ByteBuffer bytes = ByteBuffer.allocate(size);
        found.forEach(records -> bytes.put(records.buffer()));
        bytesRead += size;
        unreleasedReads++;
        LogRead.Records records = new LogRead.Records(
                List.of(new LogSlice.OfMemory(bytes.flip(), () -> unreleasedReads--)), size, offset, offset);
        return new Read.Result(
                Errors.NONE,
                records,
                endOffset,
                stable,
                startOffset,
                List.copyOf(abortsByMarker.tailMap(offset).values()),
                null);
    }
}
