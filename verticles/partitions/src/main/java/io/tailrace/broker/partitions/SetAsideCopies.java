// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.log.PartitionLog;
import io.tailrace.log.SetAside;
import io.tailrace.log.SetAsideWriter;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.WorkerExecutor;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sets records aside for the followers of a shard, one log at a time. A worker copies them, while the follower keeps its
 * log and repeats its fetch. So a truncation always rests on a current response of the leader.
 *
 * <p>Confined to the shard's thread.
 */
final class SetAsideCopies {

    private static final Logger LOG = LoggerFactory.getLogger(SetAsideCopies.class);

    /** The shard copies this much itself, which costs no more than an append. */
    private static final int MAX_INLINE_BYTES = 64 << 10;

    /** A copy is dropped if its follower has not asked for it for this long. */
    private static final long MAX_UNWANTED_MS = 30_000;

    private record Copy(PartitionLog log, SetAsideWriter writer) {}

    private final Vertx vertx;
    private @Nullable WorkerExecutor worker;
    private @Nullable Copy copy;
    private long wantedMs;

    /** The running copy task, or null. While it runs, only the worker may use the writer. */
    private @Nullable Future<?> piece;

    private boolean isStopping;

    SetAsideCopies(Vertx vertx) {
        this.vertx = vertx;
    }

    /** Truncates the log at the offset, and returns the removed records. Returns null if the caller must try again later. */
    @Nullable
    SetAside trySetAside(PartitionLog log, long offset, long nowMs) {
        Copy current = copy;
        if (isStopping || (current != null && !current.log.equals(log))) {
            return null;
        }
        wantedMs = nowMs;
        if (piece != null) {
            return null;
        }
        if (current != null) {
            copy = null;
            try (SetAsideWriter writer = current.writer) {
                return writer.covers(log, offset) ? writer.finish() : null;
            }
        }
        SetAsideWriter writer = log.beginSetAside(offset);
        if (writer.remainingBytes() > MAX_INLINE_BYTES) {
            LOG.info(
                    "{}: copying {} bytes that the leader lacks, to set them aside",
                    log.topicPartition(),
                    writer.remainingBytes());
            copy = new Copy(log, writer);
            copyPiece(writer);
            return null;
        }
        try (writer) {
            writer.copyPiece();
            return writer.finish();
        }
    }

    private void copyPiece(SetAsideWriter writer) {
        WorkerExecutor thread = worker == null ? vertx.createSharedWorkerExecutor(DirectoryMoves.THREAD, 1) : worker;
        worker = thread;
        Promise<Void> ended = Promise.promise();
        piece = ended.future();
        thread.executeBlocking(Executors.callable(writer::copyPiece), false).onComplete(done -> {
            piece = null;
            if (done.failed()) {
                LOG.error("cannot copy the records that a leader lacks", done.cause());
                drop();
            } else if (isUnwanted(SteadyClock.nowMs())) {
                drop();
            } else if (writer.remainingBytes() > 0) {
                copyPiece(writer);
            }
            ended.complete();
        });
    }

    /** Deletes a finished copy that the follower has not asked for within {@link #MAX_UNWANTED_MS}. */
    void tick(long nowMs) {
        if (piece == null && isUnwanted(nowMs)) {
            drop();
        }
    }

    private boolean isUnwanted(long nowMs) {
        return isStopping || nowMs - wantedMs > MAX_UNWANTED_MS;
    }

    private void drop() {
        Copy dropped = copy;
        copy = null;
        if (dropped != null) {
            dropped.writer.close();
        }
    }

    /** Waits for the worker, and deletes the unfinished copy. After a restart, the follower copies again. */
    Future<?> close() {
        isStopping = true;
        Future<?> idle = piece == null ? Future.succeededFuture() : piece;
        return idle.compose(ended -> {
            drop();
            return worker == null ? Future.succeededFuture() : worker.close();
        });
    }
}
