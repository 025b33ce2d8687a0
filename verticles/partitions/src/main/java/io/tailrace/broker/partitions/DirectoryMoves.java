// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.cluster.bus.MoveLogs;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.log.CopyTicket;
import io.tailrace.log.LogMoves;
import io.tailrace.log.disk.StorageException;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.WorkerExecutor;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves logs of a shard to other log directories while they are in use (KIP-113). A background thread copies each log
 * in chunks, at the rate that {@link LogDirMoveThrottle} allows. The shard's thread copies the last chunk, and switches to the
 * copy.
 */
final class DirectoryMoves {

    private static final Logger LOG = LoggerFactory.getLogger(DirectoryMoves.class);

    /**
     * How often to check whether a log's copy in its new directory is complete enough for the shard to switch to it.
     */
    private static final long POLL_INTERVAL_MS = 20;

    /** The name of the worker that copies files for all shards. */
    static final String THREAD = "tailrace-move";

    private final Vertx vertx;
    private final HostedPartitions partitions;
    private final ShardDependencies deps;
    private final Runnable idleTurn;

    /** The thread that copies logs. All shards share it, to limit the load on the disks. */
    private final WorkerExecutor copyThread;

    private boolean isWaiting;
    private boolean copying;
    private boolean stopping;

    /**
     * @param idleTurn makes the shard write and sync its logs, at which point it can switch a log to its new directory
     */
    DirectoryMoves(Vertx vertx, HostedPartitions partitions, ShardDependencies deps, Runnable idleTurn) {
        this.vertx = vertx;
        this.partitions = partitions;
        this.deps = deps;
        this.idleTurn = idleTurn;
        this.copyThread = vertx.createSharedWorkerExecutor(THREAD, 1);
        moves().underWay()
                .forEach(move -> LOG.info(
                        "{}: the log continues to move to {}", move.log().topicPartition(), move.directory()));
    }

    MoveLogs.Reply move(MoveLogs request, long nowMs) {
        List<Errors> results = new ArrayList<>(request.parts().size());
        for (MoveLogs.Part part : request.parts()) {
            results.add(move(part, nowMs));
        }
        try {
            moves().store();
        } catch (StorageException e) {
            LOG.error("moves between log directories could not be stored", e);
            results.replaceAll(result -> result == Errors.NONE ? Errors.KAFKA_STORAGE_ERROR : result);
        }
        if (!isWaiting) {
            // Start through a timer, so that the copying does not begin while the shard is still handling requests.
            schedule(1);
        }
        return new MoveLogs.Reply(results);
    }

    private Errors move(MoveLogs.Part part, long nowMs) {
        PartitionKey key = part.partition();
        try {
            if (!moves().want(key.topicPartition(), Path.of(part.directory()))) {
                return Errors.LOG_DIR_NOT_FOUND;
            }
            // A log that does not exist yet is created in the requested directory.
            return partitions.findOrCreate(key, nowMs) == null ? Errors.REPLICA_NOT_AVAILABLE : Errors.NONE;
        } catch (InvalidPathException noPath) {
            return Errors.LOG_DIR_NOT_FOUND;
        } catch (StorageException e) {
            LOG.error("{}: the log cannot move to {}", key.topicPartition(), part.directory(), e);
            return Errors.KAFKA_STORAGE_ERROR;
        }
    }

    private LogMoves moves() {
        return partitions.shardLog().moves();
    }

    /**
     * Starts copying the next chunk of a log that moves to another directory, unless a chunk is being copied or no move
     * is pending. Call this periodically, but not while the shard is handling requests.
     */
    void step() {
        report();
        if (copying || isWaiting || stopping || partitions.brokerEpoch() < 0) {
            // Until the node is registered, its metadata may be too old to have the throttle rate, so nothing is
            // copied.
            return;
        }
        long nowMs = SteadyClock.nowMs();
        long openAtMs = deps.movePace().openAtMs(deps.metadata().image(), nowMs);
        if (openAtMs > nowMs) {
            schedule(openAtMs - nowMs);
            return;
        }
        CopyTicket ticket = moves().next(deps.movePace().pieceBytes());
        if (!ticket.isEmpty()) {
            copy(ticket);
        } else if (moves().isAlmostThere()) {
            idleTurn.run();
            schedule(POLL_INTERVAL_MS);
        }
    }

    private void copy(CopyTicket ticket) {
        copying = true;
        copyThread
                .executeBlocking(
                        () -> {
                            ticket.copy();
                            return true;
                        },
                        false)
                .onComplete(done -> {
                    copying = false;
                    deps.movePace().took(ticket.bytes(), SteadyClock.nowMs());
                    if (!stopping) {
                        moves().copied(ticket);
                        step();
                    }
                });
    }

    private void schedule(long delayMs) {
        isWaiting = true;
        vertx.setTimer(Math.max(1, delayMs), timer -> {
            isWaiting = false;
            step();
        });
    }

    private void report() {
        for (LogMoves.Ended move : moves().takeEnded()) {
            if (move.fault() == null) {
                LOG.info("{}: the log is in {} now", move.partition(), move.directory());
            } else {
                LOG.error("{}: the log could not be moved to {}", move.partition(), move.directory(), move.fault());
            }
        }
    }

    /** Stops copying. The next start resumes unfinished moves. */
    void stop() {
        stopping = true;
    }

    boolean isBusy() {
        return copying;
    }

    /** Releases the copy thread. Call this when no copy is {@linkplain #isBusy running}, and wait for the result. */
    Future<?> close() {
        return copyThread.close();
    }
}
