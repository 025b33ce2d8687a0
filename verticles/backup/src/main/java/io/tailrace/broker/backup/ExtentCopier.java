// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.BackupCall.Reached;
import io.tailrace.broker.backup.BackupCall.UploadRanges;
import io.tailrace.broker.backup.BackupCall.Uploaded;
import io.tailrace.broker.backup.BackupCall.Wanted;
import io.tailrace.broker.backup.format.BackupFolder;
import io.tailrace.broker.backup.format.Extent;
import io.tailrace.broker.backup.format.ObjectId;
import io.tailrace.broker.store.Deadlines;
import io.tailrace.broker.store.EncryptedUpload;
import io.tailrace.cluster.bus.Read;
import io.tailrace.protocol.record.BatchChecks;
import io.tailrace.protocol.record.BatchVerdict;
import io.tailrace.protocol.record.RecordBatchView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * Executes one {@link UploadRanges}: reads batches from the logs of this node, checks them, and packs them into data objects. It reports
 * only extents in finished objects, and keeps no state between requests.
 */
final class ExtentCopier {

    /**
     * An object is finished once it exceeds this size. One read adds little, so an object has at most 128 MiB unless a
     * batch is large.
     */
    static final int OBJECT_BYTES = 126 << 20;

    private static final int READ_BYTES = 1 << 20;

    /** Stored instead of the last batch's checksum if compaction has removed the batches at the end of the range. */
    private static final long NO_BATCH = 1;

    private final BackupFolder folder;
    private final LeaderLogs logs;
    private final RandomGenerator random;
    private final BooleanSupplier hasTime;
    private final int objectBytes;
    private final RecordBatchView batch = new RecordBatchView();

    private final List<Reached> results = new ArrayList<>();
    private List<Reached> durable = List.of();
    private @Nullable OpenObject open;

    private record OpenObject(ObjectId id, String lifetime, EncryptedUpload upload) {}

    ExtentCopier(
            BackupFolder folder, LeaderLogs logs, RandomGenerator random, BooleanSupplier hasTime, int objectBytes) {
        this.folder = folder;
        this.logs = logs;
        this.random = random;
        this.hasTime = hasTime;
        this.objectBytes = objectBytes;
    }

    Uploaded copy(UploadRanges request) {
        try {
            for (Wanted range : request.ranges()) {
                if (!copy(range, request.timeMs())) {
                    break;
                }
            }
            finishObject();
            return new Uploaded(durable, "");
        } catch (IOException failed) {
            return new Uploaded(durable, Deadlines.reason(failed));
        } finally {
            if (open != null) {
                open.upload().close();
            }
        }
    }

    /** Uploads one range. Returns true if there is time for the next one. */
    private boolean copy(Wanted range, long timeMs) throws IOException {
        if (open != null && !open.lifetime().equals(range.lifetime())) {
            finishObject();
        }
        Reached reached = new Reached(Errors.NONE, List.of(), range.lastEpoch(), -1, 0);
        Errors mismatch = range.lastChecksum() == 0 ? Errors.NONE : compareLastBatch(range);
        if (mismatch != Errors.NONE) {
            results.add(reached.withError(mismatch));
            return hasTime.getAsBoolean();
        }
        int index = results.size();
        results.add(reached);
        boolean hasTimeLeft;
        do {
            reached = copyNext(range, reached, timeMs);
            results.set(index, reached);
            if (open != null && open.upload().position() >= objectBytes) {
                finishObject();
            }
            hasTimeLeft = hasTime.getAsBoolean();
        } while (hasTimeLeft && reached.error() == Errors.NONE && end(range, reached) < range.to());
        return hasTimeLeft;
    }

    /**
     * Checks that the log's batch before the range is the last one in the backup. Leader epochs cannot show this,
     * because a single node keeps its epoch when its disk is reverted to a snapshot.
     *
     * @return INVALID_RECORD if the batches differ; OFFSET_OUT_OF_RANGE if compaction has made the comparison
     *     impossible
     */
    private Errors compareLastBatch(Wanted range) throws IOException {
        LeaderLogs.Fetched read =
                logs.read(new Read.Part(range.partition(), range.from() - 1, READ_BYTES, range.leaderEpoch(), -1));
        if (read.error() == Errors.CORRUPT_MESSAGE
                && logs.lost(range.partition(), range.from() - 1).isPresent()) {
            return Errors.NONE; // the backup has the only copy of that batch
        }
        if (read.error() != Errors.NONE) {
            return read.error();
        }
        if (range.lastChecksum() == NO_BATCH
                || !batch.over(read.batches()).next()
                || batch.baseOffset() >= range.from()) {
            return Errors.OFFSET_OUT_OF_RANGE;
        }
        if (checksum(read.batches()) == range.lastChecksum()) {
            return Errors.NONE;
        }
        boolean isRewritten = batch.hasDeleteHorizon() || batch.recordCount() <= batch.lastOffsetDelta();
        return isRewritten ? Errors.OFFSET_OUT_OF_RANGE : Errors.INVALID_RECORD;
    }

    /** Returns the CRC of the current batch, with a bit above it so that the result is never 0. */
    private long checksum(ByteBuffer batches) {
        return (1L << Integer.SIZE)
                | Integer.toUnsignedLong(batches.getInt(batch.position() + DefaultRecordBatch.CRC_OFFSET));
    }

    /** Returns the offset up to which a range is uploaded. */
    static long end(Wanted range, Reached reached) {
        return reached.extents().isEmpty()
                ? range.from()
                : reached.extents().getLast().to();
    }

    private Reached copyNext(Wanted range, Reached before, long timeMs) throws IOException {
        long from = end(range, before);
        int maxBytes = from < range.to() ? READ_BYTES : Read.Part.THROTTLED;
        Read.Part part = new Read.Part(range.partition(), from, maxBytes, range.leaderEpoch(), before.lastEpoch());
        LeaderLogs.Fetched read = logs.read(part);
        if (read.error() == Errors.CORRUPT_MESSAGE) {
            return before.withLoss(logs.lost(range.partition(), from));
        }
        if (read.error() != Errors.NONE || from >= range.to()) {
            return before.withError(read.error());
        }
        ByteBuffer wanted = read.batches().duplicate().limit(read.batches().position());
        long next = from;
        int epoch = before.lastEpoch();
        long checksum = NO_BATCH;
        boolean isCompacted = false;
        Set<Long> committed = new TreeSet<>(
                before.extents().isEmpty()
                        ? List.of()
                        : before.extents().getLast().committed());
        Map<Long, Long> markers = new HashMap<>();
        batch.over(read.batches());
        while (batch.next() && batch.baseOffset() < range.to()) {
            if (BatchChecks.integrity(batch) != BatchVerdict.VALID || batch.nextOffset() <= next) {
                logs.reportCorrupt(part);
                return before.withError(Errors.CORRUPT_MESSAGE);
            }
            isCompacted |= batch.baseOffset() > next || batch.recordCount() <= batch.lastOffsetDelta();
            if (batch.isTransactional() && !batch.isControl() && isKnownToBeCommitted(read, markers)) {
                committed.add(batch.producerId());
            } else if (!committed.isEmpty()) {
                committed.remove(batch.producerId());
            }
            if (batch.isControl() && read.aborted() != null) {
                markers.put(batch.producerId(), batch.baseOffset());
            }
            next = batch.nextOffset();
            epoch = batch.partitionLeaderEpoch();
            checksum = checksum(read.batches());
            wanted.limit(batch.nextPosition());
        }
        if (!wanted.hasRemaining()) {
            next = range.to(); // compaction has removed the rest of the range
            isCompacted = true;
        }
        List<Extent> extents = joined(before.extents(), write(wanted, range.lifetime(), timeMs, from, next), committed);
        return new Reached(
                Errors.NONE, extents, epoch, isCompacted ? read.highWatermark() : before.compactedAt(), checksum);
    }

    /**
     * Returns true if the current batch was attached, and no aborted transaction of its producer has begun since that
     * producer's last marker.
     */
    private boolean isKnownToBeCommitted(LeaderLogs.Fetched read, Map<Long, Long> markers) {
        List<Read.AbortedTransaction> aborted = read.aborted();
        long marker = markers.getOrDefault(batch.producerId(), -1L);
        return aborted != null
                && aborted.stream()
                        .noneMatch(it -> it.producerId() == batch.producerId()
                                && it.firstOffset() > marker
                                && it.firstOffset() <= batch.baseOffset());
    }

    private Extent write(ByteBuffer batches, String lifetime, long timeMs, long from, long to) throws IOException {
        OpenObject object = open;
        if (object == null) {
            ObjectId id = new ObjectId(timeMs, random.nextLong());
            object = new OpenObject(id, lifetime, folder.create(BackupFolder.DATA, id.leaf()));
            open = object;
            // The object's first byte is its content type; 0 means record batches.
            object.upload().write(ByteBuffer.allocate(1));
        }
        Extent extent = new Extent(object.id(), (int) object.upload().position(), batches.remaining(), from, to, 0);
        object.upload().write(batches);
        return extent;
    }

    private static List<Extent> joined(List<Extent> extents, Extent next, Set<Long> committed) {
        List<Extent> all = new ArrayList<>(extents);
        Extent first = !all.isEmpty() && all.getLast().object().equals(next.object()) ? all.removeLast() : next;
        int bytes = next.position() + next.bytes() - first.position();
        all.add(new Extent(next.object(), first.position(), bytes, first.from(), next.to(), 0, List.copyOf(committed)));
        return all;
    }

    private void finishObject() throws IOException {
        OpenObject object = open;
        if (object != null) {
            object.upload().finish();
            object.upload().close();
            open = null;
        }
        durable = List.copyOf(results);
    }
}
