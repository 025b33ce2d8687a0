// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import io.tailrace.cluster.bus.LogEnd;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.gateway.log.LogReads;
import io.tailrace.gateway.lookup.LookupCall.Select;
import io.tailrace.gateway.lookup.LookupCall.Selected;
import io.tailrace.gateway.lookup.PackedOffsets;
import io.tailrace.gateway.lookup.ValueFilter;
import io.tailrace.gateway.wire.Range;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Follows the end of one partition for a table, with one read at a time. Belongs to its {@link TableLane}. */
final class PartitionFollower {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionFollower.class);

    static final int CATCH_UP_BYTES = 256 * 1024;

    /** Reads at the end of the log are small, because all partitions have one in flight. */
    private static final int WAITING_BYTES = 16 * 1024;

    /** Retention does not end a waiting read, so this is also how long a deleted row can stay. */
    private static final long WAIT_MS = 1_000;

    private static final long PACE_MS = 2;
    static final long RETRY_MS = 200;

    /** A change of leader takes less than this, so readers do not notice it. */
    static final long OFFLINE_MS = 3_000;

    /** The interval of audits that only free the memory of expired tombstones. */
    private static final long IDLE_AUDIT_MS = 30_000;

    private static final long UNKNOWN = Long.MAX_VALUE;

    private final TableLane lane;
    private final TableHost host;
    private final PartitionKey partition;
    private final PartitionRows rows;
    private final Map<KeyRanges.Kind, PartitionLoader> loaders = new EnumMap<>(KeyRanges.Kind.class);
    private final long id = ThreadLocalRandom.current().nextLong() | Long.MIN_VALUE;

    /** The number of the current read. The result of an earlier one is ignored. */
    private long reads;

    /** The offset that the running sync waits for. */
    private long syncEnd = UNKNOWN;

    private long syncs;

    /** The end of the log at {@link #markMs}. When the table reaches it, it has all that was written before that time. */
    private long markEnd = UNKNOWN;

    private long markMs;
    private long currentAsOfMs = SteadyClock.nowMs();
    private long answeredMs = currentAsOfMs;
    private long auditedMs = currentAsOfMs;
    private boolean hasBegun;
    private boolean isWaiting;
    private boolean isAtEnd;
    private boolean isQueued;
    private boolean isFailing;
    private boolean isOffline;
    private boolean auditsNext;

    PartitionFollower(TableLane lane, TableHost host, PartitionKey partition, PartitionRows rows) {
        this.lane = lane;
        this.host = host;
        this.partition = partition;
        this.rows = rows;
        for (KeyRanges.Kind kind : KeyRanges.Kind.values()) {
            loaders.put(kind, new PartitionLoader(lane, host, this, rows.backfill(kind), host.searches(kind)));
        }
    }

    PartitionKey partition() {
        return partition;
    }

    void beginSync() {
        syncs++;
        syncEnd = UNKNOWN;
        hurry();
    }

    /** Replaces a waiting read if the table needs the position to advance. Records of other keys would not end its wait. */
    void hurry() {
        if (isWaiting && isUrgent()) {
            read();
        }
    }

    private boolean isUrgent() {
        return rows.position().offset() < syncEnd || rows.awaitsRead() || rows.isInDoubt();
    }

    /** Returns the last range of a kind for which readers need not wait. */
    long settledUpTo(KeyRanges.Kind kind, long nowMs) {
        return isOffline
                ? Long.MAX_VALUE
                : Objects.requireNonNull(loaders.get(kind)).settledUpTo(nowMs);
    }

    boolean isSynced() {
        return isOffline || rows.position().offset() >= syncEnd;
    }

    boolean isPartial() {
        return isOffline || rows.isOverdue();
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
        long number = ++reads;
        isWaiting = false;
        if (lane.isOverLimit()) {
            lane.after(PACE_MS, this::read);
            return;
        }
        auditsNext = rows.isAuditing() && !auditsNext;
        Future<Void> read;
        if (!hasBegun) {
            read = begin();
        } else if (isAtEnd && !auditsNext) {
            isWaiting = !isUrgent() && !rows.isAuditing();
            read = follow(isWaiting ? WAIT_MS : 0, WAITING_BYTES);
        } else {
            isQueued = true;
            read = lane.catchUps().run(() -> auditsNext ? audit() : follow(0, CATCH_UP_BYTES));
        }
        read.onComplete(result -> {
            if (number == reads && !host.isClosed()) {
                readAgain(result);
            }
        });
    }

    private void readAgain(AsyncResult<Void> read) {
        isWaiting = false;
        isQueued = false;
        if (read.succeeded()) {
            answeredMs = SteadyClock.nowMs();
            loaders.values().forEach(PartitionLoader::advance);
        } else if (read.cause() instanceof OffsetOutOfRangeException) {
            // The log was truncated. The pause keeps a log that always says so from causing a busy loop.
            lane.after(RETRY_MS, () -> lane.rebuild(host));
            return;
        } else if (!isFailing) {
            logFailure(read.cause());
        }
        isFailing = read.failed();
        host.onProgress();
        if (isFailing || isAtEnd) {
            lane.after(isFailing ? RETRY_MS : PACE_MS, this::read);
        } else {
            read();
        }
    }

    void logFailure(Throwable cause) {
        boolean isExpected = cause instanceof RetriableException && !(cause instanceof CorruptRecordException);
        LOG.atLevel(isExpected || host.isClosed() ? Level.DEBUG : Level.WARN)
                .setCause(cause)
                .log("{}: a read for a table failed, and is retried", partition.topicPartition());
    }

    private Future<Void> begin() {
        return host.whileOpen(
                () -> LogReads.ranges(lane.logs(), host.topic(), List.of(partition.partition())), ranges -> {
                    Range range = ranges.stream().findFirst().orElseThrow(Errors.LEADER_NOT_AVAILABLE::exception);
                    rows.begin(range.from(), range.until());
                    hasBegun = true;
                });
    }

    /** Reads records before the position. It fails if the leader has yet to learn that they are committed. */
    Future<Selected> readPast(Select call) {
        return lane.lookups()
                .select(call)
                .compose(read -> read.next().offset() > call.from().offset()
                        ? Future.succeededFuture(read)
                        : Future.failedFuture(Errors.OFFSET_NOT_AVAILABLE.exception()));
    }

    private Future<Void> follow(long waitMs, int maxBytes) {
        long number = reads;
        long sync = syncs;
        long askedMs = SteadyClock.nowMs();
        Table table = host.table();
        long lastRange = table.ranges().last();
        Select call = new Select(
                partition,
                rows.position(),
                Long.MAX_VALUE,
                PackedOffsets.NONE,
                table.ranges().hashes(),
                table.values(),
                maxBytes,
                waitMs,
                id);
        return host.whileOpen(() -> lane.lookups().select(call), read -> {
            if (number != reads) {
                return;
            }
            long end = read.end() instanceof LogEnd.Exact(long offset) ? offset : UNKNOWN;
            rows.append(read, lastRange, currentAsOfMs <= host.expiryMs());
            isAtEnd = rows.position().offset() >= end;
            if (sync == syncs) {
                syncEnd = Math.min(syncEnd, end);
            }
            if (markEnd == UNKNOWN || isAtEnd) {
                markEnd = end;
                markMs = askedMs;
            }
            if (rows.position().offset() >= markEnd) {
                onCaughtUp(SteadyClock.nowMs());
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
        isQueued = false;
        long[] offsets = rows.nextAudited();
        return offsets.length == 0
                ? Future.succeededFuture()
                : host.whileOpen(
                        () -> readPast(Select.at(partition, offsets, ValueFilter.NONE, CATCH_UP_BYTES)),
                        read -> rows.audit(offsets, read));
    }
}
