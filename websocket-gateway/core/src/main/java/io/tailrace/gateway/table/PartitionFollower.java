// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.bus.ReadGate;
import io.tailrace.gateway.decoding.RegistryLag;
import io.tailrace.gateway.log.LogReads;
import io.tailrace.gateway.session.Position;
import io.tailrace.gateway.wire.Range;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Reads one partition into a table, with one read in flight at a time. Belongs to the thread of {@link Tables}. */
final class PartitionFollower {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionFollower.class);

    private static final int CATCH_UP_BYTES = 512 * 1024;

    /** Reads at the end of the log are small, because all partitions have one in flight. */
    private static final int WAITING_BYTES = 16 * 1024;

    /** Retention does not end a waiting read, so this is also how long a deleted row can stay. */
    private static final long WAIT_MS = 1_000;

    private static final long PACE_MS = 2;
    private static final long RETRY_MS = 200;

    /** A change of leader takes less than this, so readers do not notice it. */
    private static final long OFFLINE_MS = 3_000;

    /** The interval of audits that only free the memory of expired tombstones. */
    private static final long IDLE_AUDIT_MS = 30_000;

    private static final long UNKNOWN = Long.MAX_VALUE;

    private final Tables node;
    private final TableHost host;
    private final PartitionKey partition;
    private final PartitionRows rows;

    /** The offset that the running sync waits for. */
    private long syncEnd = UNKNOWN;

    private long syncs;

    /** The end of the log at {@link #markMs}. When the table reaches it, it has all that was written before that time. */
    private long markEnd = UNKNOWN;

    private long markMs;
    private long currentAsOfMs = SteadyClock.nowMs();
    private long answeredMs = currentAsOfMs;
    private long auditedMs = currentAsOfMs;
    private boolean isAtEnd;
    private boolean isQueued;
    private boolean isFailing;
    private boolean isOffline;
    private boolean auditsNext;

    PartitionFollower(Tables node, TableHost host, PartitionKey partition, PartitionRows rows) {
        this.node = node;
        this.host = host;
        this.partition = partition;
        this.rows = rows;
    }

    void beginSync() {
        syncs++;
        syncEnd = UNKNOWN;
    }

    /** Takes the partition's offsets, which were looked up after the sync began. */
    void syncTo(Range range) {
        syncEnd = Math.min(syncEnd, range.until());
        rows.startAt(range.from());
    }

    boolean isSynced() {
        return isOffline || rows.position().offset() >= syncEnd;
    }

    boolean isPartial() {
        return isOffline;
    }

    void tick(long nowMs) {
        // A slow read of old records is no failure: they may come from the remote store.
        if ((isFailing || (isAtEnd && !isQueued)) && nowMs - answeredMs > OFFLINE_MS) {
            isOffline = true;
            markEnd = UNKNOWN;
        }
    }

    void read() {
        if (host.isClosed()) {
            return;
        }
        boolean isAuditing = rows.auditOffset() != PartitionRows.NO_AUDIT;
        auditsNext = isAuditing && !auditsNext;
        if (isAtEnd && !isAuditing) {
            follow(SteadyClock.nowMs() + WAIT_MS, WAITING_BYTES).onComplete(this::readAgain);
            return;
        }
        isQueued = true;
        node.inTurn(() -> {
            isQueued = false;
            if (host.isClosed()) {
                return Future.succeededFuture();
            }
            return (auditsNext ? audit() : follow(0, CATCH_UP_BYTES)).onComplete(this::readAgain);
        });
    }

    private void readAgain(AsyncResult<Void> read) {
        if (host.isClosed()) {
            return;
        }
        if (read.succeeded()) {
            answeredMs = SteadyClock.nowMs();
        } else if (!isFailing) {
            boolean isExpected =
                    read.cause() instanceof RetriableException && !(read.cause() instanceof CorruptRecordException);
            LOG.atLevel(isExpected ? Level.DEBUG : Level.WARN)
                    .setCause(read.cause())
                    .log("{}: a read for a table failed, and is retried", partition.topicPartition());
        }
        isFailing = read.failed();
        host.onProgress();
        if (isFailing || isAtEnd) {
            node.after(isFailing ? RETRY_MS : PACE_MS, this::read);
        } else {
            read();
        }
    }

    private Future<Void> fetch(
            Position from, long deadlineMs, int maxBytes, BiConsumer<Read.Result, ByteBuffer> handler) {
        return RegistryLag.<Void>retrying(
                        () -> LogReads.ask(node.logs(), partition, from, new ReadGate(1), deadlineMs, maxBytes)
                                .map(result -> {
                                    ByteBuffer batches = LogReads.copyAndRelease(result.records());
                                    if (!host.isClosed() && accept(from, result)) {
                                        handler.accept(result, batches);
                                    }
                                    return result;
                                })
                                .mapEmpty())
                .onFailure(failure -> LogReads.reportDamage(node.logs(), partition, from, failure));
    }

    /** Handles retention and truncation, and returns true if the result's records can be used. */
    private boolean accept(Position from, Read.Result result) {
        boolean isOutOfRange = result.error() == Errors.OFFSET_OUT_OF_RANGE;
        if (result.diverging() != null
                || (isOutOfRange && result.highWatermark() >= 0 && from.offset() > result.highWatermark())) {
            node.rebuild(host);
            return false;
        }
        if (!isOutOfRange || from.offset() >= result.logStartOffset()) {
            result.error().maybeThrow();
        }
        rows.startAt(result.logStartOffset());
        return !isOutOfRange;
    }

    private Future<Void> follow(long deadlineMs, int maxBytes) {
        long sync = syncs;
        long askedMs = SteadyClock.nowMs();
        return fetch(rows.position(), deadlineMs, maxBytes, (result, batches) -> {
            long nowMs = SteadyClock.nowMs();
            long end = result.lastStableOffset();
            // Only half of the time counts, because a tombstone's time starts with the cleaner's pass.
            rows.append(aborted(result), batches, end, nowMs - currentAsOfMs >= host.deleteRetentionMs() / 2);
            isAtEnd = !batches.hasRemaining() || rows.position().offset() >= end;
            if (sync == syncs) {
                syncEnd = Math.min(syncEnd, end);
            }
            if (markEnd == UNKNOWN || isAtEnd) {
                markEnd = end;
                markMs = askedMs;
            }
            if (rows.position().offset() >= markEnd) {
                onCaughtUp(nowMs);
            }
        });
    }

    private void onCaughtUp(long nowMs) {
        currentAsOfMs = markMs;
        markEnd = UNKNOWN;
        isOffline = false;
        long intervalMs = host.table().rows().hidingTombstones() == 0 ? IDLE_AUDIT_MS : WAIT_MS;
        if (rows.isInDoubt() || nowMs - auditedMs >= intervalMs) {
            auditedMs = nowMs;
            rows.startAudit();
        }
    }

    private Future<Void> audit() {
        long from = rows.auditOffset();
        if (from == PartitionRows.NO_AUDIT) {
            return Future.succeededFuture();
        }
        return fetch(
                Position.at(from),
                0,
                rows.isInDoubt() ? CATCH_UP_BYTES : WAITING_BYTES,
                (result, batches) -> rows.audit(from, aborted(result), batches, result.lastStableOffset()));
    }

    private static List<Read.AbortedTransaction> aborted(Read.Result result) {
        return Objects.requireNonNullElse(result.aborted(), List.of());
    }
}
