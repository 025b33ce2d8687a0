// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.broker.partitions.sync.SyncHelpers;
import io.tailrace.cluster.replication.LeaderEvent;
import io.tailrace.log.LogFailure;
import io.tailrace.log.PartitionLog;
import io.tailrace.log.ShardLog;
import io.tailrace.log.SyncTicket;
import io.tailrace.log.TurnEnd;
import io.tailrace.log.disk.StorageException;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.WorkerExecutor;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes and syncs the batches of a shard: one write per partition for all requests that were handled together, and one
 * sync for all writes made during the previous sync.
 *
 * <p>A sync runs on its own thread, so the shard keeps accepting requests; their batches go into the next sync. If no
 * request waits and the disk is fast and idle, the shard syncs on its own thread after sending its replies. Waking
 * another thread would cost as much as such a fast sync. One sync runs at a time. A failed sync is never retried,
 * because the kernel may have dropped the pages (fsyncgate); its logs go offline.
 */
final class GroupCommit {

    private static final Logger LOG = LoggerFactory.getLogger(GroupCommit.class);

    /** The highest average sync time at which the shard syncs on its own thread. Slower syncs would delay its reads. */
    private static final long MAX_IN_PLACE_NANOS = 1_000_000;

    private final TouchedPartitions touched;
    private final LeaderHost leaders;
    private final ParkedReads reads;
    private final Followers followers;
    private final HostedPartitions partitions;
    private final ShardLog shardLog;
    private final Dependencies services;
    private final WorkerExecutor syncThread;
    private final WorkerExecutor journalThread;

    /** Is notified when a log goes offline. */
    @FunctionalInterface
    interface LogLoss {
        /** @param wasLast true if the shard has no online log left */
        void onLost(boolean wasLast);
    }

    /** The services outside the shard: threads for syncing, metrics, and the listener for offline logs. */
    record Dependencies(Vertx vertx, LogMetrics meters, SyncHelpers helpers, LogLoss onLogLost) {}

    /** The partitions that were written since the running sync began. */
    private final List<HostedPartition> written = new ArrayList<>();

    private boolean syncing;
    private boolean tidying;

    /**
     * A moving average of the sync time. Only the syncing thread writes it, and syncs never overlap, so it needs no
     * lock.
     */
    private long averageNanos;

    /** The end of the last sync, by {@link System#nanoTime}. */
    private long endedNanos = System.nanoTime();

    /**
     * The sync that the shard will run on its own thread once it has sent its replies, or null. See
     * {@link #syncInPlace}.
     */
    private @Nullable Runnable inPlace;

    /** Completed when no sync is running any more. */
    private Promise<Void> idle = Promise.promise();

    GroupCommit(
            Dependencies services,
            int shard,
            TouchedPartitions touched,
            LeaderHost leaders,
            ParkedReads reads,
            Followers followers,
            HostedPartitions partitions) {
        this.services = services;
        this.touched = touched;
        this.leaders = leaders;
        this.reads = reads;
        this.followers = followers;
        this.partitions = partitions;
        this.shardLog = partitions.shardLog();
        this.syncThread = services.vertx().createSharedWorkerExecutor("tailrace-sync-" + shard, 1);
        this.journalThread = services.vertx().createSharedWorkerExecutor("tailrace-journal-" + shard, 1);
    }

    /**
     * Writes the batches that were appended since the last call, and starts their sync unless one is running. The sync
     * runs on the sync thread, or is left for {@link #syncInPlace}.
     *
     * @param isQuiet true if no request waits for the shard's thread
     * @param afterSync runs on the shard's thread after the sync
     */
    void endTurn(boolean isQuiet, long nowMs, Runnable afterSync) {
        List<HostedPartition> appended = touched.take();
        if (appended.isEmpty() && (syncing || written.isEmpty())) {
            return;
        }
        finish(shardLog.endTurn(nowMs), appended, isQuiet, nowMs, afterSync);
    }

    /** Returns true while a sync is running that requests wait for. */
    boolean isSyncing() {
        return syncing;
    }

    /**
     * Runs the pending sync on the shard's own thread, if {@link #endTurn} has chosen that over the sync thread. Call
     * this after sending the replies, so that they do not wait for it.
     */
    void syncInPlace() {
        Runnable due = inPlace;
        if (due != null) {
            inPlace = null;
            due.run();
        }
    }

    /**
     * Starts the syncs that no append has triggered: those of logs whose flush interval has passed, and of data that a
     * crash has left unsynced.
     */
    void endIdleTurn(long nowMs, Runnable afterSync) {
        TurnEnd end = shardLog.endTurn(nowMs);
        for (PartitionLog log : end.ticket().logs()) {
            HostedPartition partition = partitions.hosted(Housekeeping.key(log));
            if (partition != null) {
                written.add(partition);
            }
        }
        finish(end, touched.take(), false, nowMs, afterSync);
    }

    private void finish(TurnEnd end, List<HostedPartition> appended, boolean isQuiet, long nowMs, Runnable afterSync) {
        end.failures().forEach(failure -> fail(failure, nowMs));
        for (HostedPartition partition : appended) {
            leaders.onLogChanged(partition, nowMs);
            followers.written(partition, nowMs);
            synced(partition, nowMs);
        }
        written.addAll(appended);
        if (end.ticket().isEmpty()) {
            if (!syncing) {
                written.clear();
            }
        } else {
            sync(end.ticket(), isQuiet, afterSync);
        }
        tidyJournal();
    }

    /**
     * Starts the background work of the write-ahead journal: creating its next files, and freeing old ones. It runs on
     * a separate thread, so that no append waits for it.
     */
    void tidyJournal() {
        SyncTicket ticket = shardLog.backgroundTicket();
        if (ticket.isEmpty()) {
            return;
        }
        tidying = true;
        blocking(journalThread, () -> ticket.sync(services.helpers())).onComplete(done -> {
            tidying = false;
            if (done.succeeded()) {
                shardLog.onSynced(ticket);
            } else {
                onFailed(ticket, done.cause(), SteadyClock.nowMs());
            }
            completeIdle();
        });
    }

    private void sync(SyncTicket ticket, boolean isQuiet, Runnable afterSync) {
        List<HostedPartition> covered = new ArrayList<>(written);
        written.clear();
        syncing = true;
        if (isQuiet && ticket.isOneFile() && isDiskQuickAndIdle()) {
            inPlace = () -> {
                RuntimeException failure = null;
                try {
                    timed(ticket);
                } catch (RuntimeException e) {
                    failure = e;
                }
                onOutcome(ticket, failure, covered, afterSync);
            };
        } else {
            blocking(syncThread, () -> timed(ticket))
                    .onComplete(done -> onOutcome(ticket, done.cause(), covered, afterSync));
        }
    }

    /**
     * Returns true if syncs are fast and infrequent, so that the shard should run the next one on its own thread. If
     * they follow each other closely, it gains more by accepting requests while another thread syncs.
     */
    private boolean isDiskQuickAndIdle() {
        return averageNanos < MAX_IN_PLACE_NANOS && System.nanoTime() - endedNanos > averageNanos;
    }

    private void timed(SyncTicket ticket) {
        long began = System.nanoTime();
        ticket.sync(services.helpers());
        long nanos = System.nanoTime() - began;
        averageNanos += (nanos - averageNanos) / 8;
        services.meters().synced(nanos);
    }

    private void onOutcome(
            SyncTicket ticket, @Nullable Throwable failure, List<HostedPartition> covered, Runnable afterSync) {
        syncing = false;
        endedNanos = System.nanoTime();
        long nowMs = SteadyClock.nowMs();
        if (failure == null) {
            shardLog.onSynced(ticket);
        } else {
            onFailed(ticket, failure, nowMs);
        }
        covered.forEach(partition -> synced(partition, nowMs));
        afterSync.run();
        completeIdle();
    }

    private void synced(HostedPartition partition, long nowMs) {
        leaders.step(partition, new LeaderEvent.Synced<>(partition.log().durableEndOffset()), nowMs);
        followers.synced(partition, nowMs);
    }

    /**
     * Runs a sync on the given worker thread, without Vert.x's ordering. With ordering, the append sync thread and the
     * journal thread would share this context's queue, and appends would wait for journal work. Each thread runs only
     * one sync at a time anyway.
     */
    private static Future<Boolean> blocking(WorkerExecutor thread, Runnable sync) {
        return thread.executeBlocking(
                () -> {
                    sync.run();
                    return true;
                },
                false);
    }

    private void completeIdle() {
        if (!syncing && !tidying) {
            Promise<Void> waiting = idle;
            idle = Promise.promise();
            waiting.complete();
        }
    }

    private void onFailed(SyncTicket ticket, Throwable cause, long nowMs) {
        StorageException storage = cause instanceof StorageException known
                ? known
                : new StorageException(StorageException.Kind.IO, "sync failed", cause);
        shardLog.onSyncFailed(ticket, storage).forEach(failure -> fail(failure, nowMs));
    }

    private void fail(LogFailure failure, long nowMs) {
        LOG.error(
                "{}: write failed, {}",
                failure.partition(),
                failure.isRetriable() ? "no space left" : "the log is offline",
                failure.cause());
        HostedPartition partition = partitions.hosted(failure.partition());
        if (partition != null) {
            long end = failure.isRetriable() ? partition.log().logEndOffset() : -1;
            leaders.step(partition, new LeaderEvent.WriteFailed<>(end, Errors.KAFKA_STORAGE_ERROR), nowMs);
            followers.failed(partition, nowMs);
            if (!failure.isRetriable()) {
                reads.wake(partition.readers());
            }
        }
        if (!failure.isRetriable()) {
            services.onLogLost().onLost(shardLog.partitions().stream().noneMatch(log -> log.isOnline()));
        }
    }

    /** Completes when no sync is running. */
    Future<Void> idle() {
        return syncing || tidying ? idle.future() : Future.succeededFuture();
    }

    /** Stops the threads. Wait for the result, because it completes on the shard's thread, which must still exist. */
    Future<?> close() {
        return Future.join(syncThread.close(), journalThread.close())
                .onFailure(failure -> LOG.warn("a sync thread did not close", failure));
    }
}
