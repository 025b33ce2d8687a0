// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import io.netty.buffer.ByteBuf;
import io.tailrace.broker.net.FrameAssembler;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.bus.ReplicaMessage;
import io.tailrace.log.LogRead;
import io.tailrace.log.LogSlice;
import io.tailrace.log.disk.StorageException;
import io.tailrace.protocol.record.IntactBatches;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The records of one response to a follower, in memory. Every batch from a file is checked, so that corruption
 * does not spread to other replicas. Batches that are borrowed from a producer's request were checked at their append.
 */
final class VerifiedRecords {

    private static final Logger LOG = LoggerFactory.getLogger(VerifiedRecords.class);

    private static final List<ByteBuffer> NO_RECORDS = List.of(ByteBuffer.allocate(0));

    private final List<ReplicaMessage.Part> parts;
    private final List<Read.Result> results;
    private final Predicate<ReplicaMessage.Part> isOutdated;
    private final List<@Nullable List<ByteBuffer>> loaded = new ArrayList<>();
    private final List<Runnable> releases = new ArrayList<>();

    /**
     * Takes ownership of the records in {@code results}. Call {@link #load} once, and {@link #release} at the end.
     *
     * @param isOutdated tests on any thread whether a part's leader epoch has ended. The log may have been truncated since
     *     the shard chose the bytes, so a failed check is then no sign of corruption
     */
    VerifiedRecords(
            List<ReplicaMessage.Part> parts, List<Read.Result> results, Predicate<ReplicaMessage.Part> isOutdated) {
        this.isOutdated = isOutdated;
        this.parts = parts;
        this.results = results;
        results.forEach(result -> releases.add(result.records()::release));
    }

    /** Returns true if {@link #load} reads files, and so may block. */
    boolean readsFiles() {
        for (Read.Result result : results) {
            if (!result.records().isEmpty() && !isBorrowed(result.records()) && inMemory(result.records()) == null) {
                return true;
            }
        }
        return false;
    }

    /** Returns true if a producer's response waits for {@link #release}. */
    boolean isBorrowed() {
        for (Read.Result result : results) {
            if (isBorrowed(result.records())) {
                return true;
            }
        }
        return false;
    }

    private static boolean isBorrowed(LogRead.Records records) {
        return !records.isEmpty() && records.slices().getFirst() instanceof LogSlice.OfMemory it && it.isBorrowed();
    }

    VerifiedRecords load() {
        for (int i = 0; i < results.size(); i++) {
            LogRead.Records records = results.get(i).records();
            loaded.add(records.isEmpty() ? NO_RECORDS : load(i, records));
        }
        return this;
    }

    /** Returns the records of the part with this index, or null if they are corrupt or unreadable. */
    @Nullable
    List<ByteBuffer> of(int index) {
        return loaded.get(index);
    }

    void release() {
        releases.forEach(Runnable::run);
    }

    private @Nullable List<ByteBuffer> load(int index, LogRead.Records records) {
        if (isBorrowed(records)) {
            List<ByteBuffer> borrowed = new ArrayList<>();
            for (LogSlice slice : records.slices()) {
                borrowed.add(((LogSlice.OfMemory) slice).bytes());
            }
            return borrowed;
        }
        ReplicaMessage.Part part = parts.get(index);
        ByteBuffer bytes = inMemory(records);
        try {
            bytes = bytes == null ? read(index, records) : bytes;
        } catch (StorageException unreadable) {
            if (isOutdated.test(part)) {
                return null;
            }
            LOG.error(
                    "topicId={} partition={}: cannot be read for a follower",
                    part.topicId(),
                    part.partition(),
                    unreadable);
            return null;
        }
        IntactBatches intact = IntactBatches.of(bytes, records.baseOffset(), records.endOffset());
        if (intact.isDamaged()) {
            if (isOutdated.test(part)) {
                return null;
            }
            LOG.error(
                    "topicId={} partition={}: corrupt at or after offset {}: {}",
                    part.topicId(),
                    part.partition(),
                    intact.nextOffset(),
                    intact.damage());
            return null;
        }
        return List.of(bytes);
    }

    /** Copies the records, and releases their files at once, so that a slow follower keeps no file open. */
    private ByteBuffer read(int index, LogRead.Records records) {
        ByteBuf buffer = FrameAssembler.POOL.directBuffer(records.sizeBytes());
        releases.set(index, buffer::release);
        try {
            ByteBuffer bytes = buffer.nioBuffer(0, records.sizeBytes());
            records.slices().forEach(slice -> slice.copyTo(bytes));
            return bytes.flip();
        } finally {
            records.release();
        }
    }

    private static @Nullable ByteBuffer inMemory(LogRead.Records records) {
        return records.slices().size() == 1 && records.slices().getFirst() instanceof LogSlice.OfMemory memory
                ? memory.bytes()
                : null;
    }
}
