// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions.maintenance;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.PendingAnswers;
import io.tailrace.broker.partitions.SyncPriority;
import io.tailrace.cluster.bus.DescribePartitions;
import io.tailrace.cluster.bus.FindWrittenEnd;
import io.tailrace.cluster.bus.FoundCorrupt;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.scrub.Damage;
import io.tailrace.log.scrub.LogScrub;
import io.tailrace.log.scrub.WrittenEnd;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.ThreadingModel;
import io.vertx.core.VerticleBase;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the segments of a node, one log after the other, on its own thread and at a limited rate. It checks them
 * for corruption, which would otherwise go unnoticed until the replica becomes the leader or is the only copy left.
 *
 * <p>A log that is damaged in two checks is reported to its shard ({@link FoundCorrupt}). The shard asks the controller
 * to use other replicas, if there are any, and then copies the log again. This class repairs and deletes nothing.
 */
public final class ScrubVerticle extends VerticleBase {

    private static final Logger LOG = LoggerFactory.getLogger(ScrubVerticle.class);

    /**
     * The delay before the first check of all logs for corruption, because a node that has just started has more urgent
     * reads.
     */
    private static final long INITIAL_DELAY_MS = 300_000;

    /** The scrubber reads this many bytes, and then pauses to keep to its rate limit. */
    private static final long STEP_BYTES = 1 << 20;

    /**
     * The delay before a log that looked corrupt is checked a second time. A concurrent truncation or segment swap can
     * look like corruption, and is over by then.
     */
    private static final long RECHECK_DELAY_MS = 1_000;

    /**
     * A log that is to be checked for corruption.
     *
     * @param home the log directory that contains the partition's folder
     */
    private record Found(PartitionKey partition, String home) {

        /**
         * Returns the partition's folder. The path is built on demand to save heap, because tens of thousands of these
         * entries may be queued for days.
         */
        Path directory() {
            return Path.of(home).resolve(partition.topicPartition().toString());
        }
    }

    private final Bus bus;
    private final Disk disk;
    private final SyncPriority priority;
    private final ScrubSettings settings;
    private final ArrayDeque<Found> round = new ArrayDeque<>();
    private final PendingAnswers pending = new PendingAnswers();
    private @Nullable LogScrub scrub;
    private long roundBytes;
    private int roundLogs;
    private boolean stopping;

    public ScrubVerticle(Bus bus, Disk disk, ScrubSettings settings, SyncPriority priority) {
        this.priority = priority;
        this.bus = bus;
        this.disk = disk;
        this.settings = settings;
    }

    /** Returns the options with which this verticle must be deployed: one thread, which may block. */
    public static DeploymentOptions options() {
        return new DeploymentOptions()
                .setThreadingModel(ThreadingModel.WORKER)
                .setWorkerPoolName("tailrace-scrub")
                .setWorkerPoolSize(1);
    }

    @Override
    public Future<?> start() {
        schedule(Math.min(INITIAL_DELAY_MS, settings.intervalMs()), this::startRound);
        return Future.succeededFuture();
    }

    private void schedule(long delayMs, Runnable work) {
        if (!stopping) {
            vertx.setTimer(Math.max(1, delayMs), timer -> {
                if (!stopping) {
                    work.run();
                }
            });
        }
    }

    private void startRound() {
        List<Future<DescribePartitions.Reply>> replies = bus.askAll(new DescribePartitions());
        pending.await(Future.join(replies)).onComplete(answered -> {
            roundBytes = 0;
            roundLogs = 0;
            replies.stream()
                    .filter(Future::succeeded)
                    .flatMap(reply -> reply.result().partitions().stream())
                    .map(it -> new Found(it.key(), it.directory()))
                    .forEach(round::add);
            next();
        });
    }

    private void next() {
        Found found = round.poll();
        if (stopping) {
            return;
        }
        if (found == null) {
            LOG.debug("scrub: {} bytes in {} logs were checked", roundBytes, roundLogs);
            schedule(settings.intervalMs(), this::startRound);
            return;
        }
        roundLogs++;
        begin(found, Optional.empty());
    }

    /**
     * Starts checking one log.
     *
     * @param known the damage that the first check found, if this is the second check
     */
    private void begin(Found found, Optional<Damage> known) {
        pending.await(bus.ask(bus.shardOf(found.partition()), new FindWrittenEnd(found.partition())))
                .onComplete(answered -> {
                    if (answered.failed()) {
                        LOG.debug("{}: only closed segments are checked", found.directory(), answered.cause());
                    }
                    if (!stopping) {
                        begin(
                                found,
                                known,
                                answered.succeeded() ? answered.result().end() : WrittenEnd.UNKNOWN);
                    }
                });
    }

    private void begin(Found found, Optional<Damage> known, WrittenEnd end) {
        try {
            LogScrub begun = new LogScrub(disk, found.directory(), end);
            scrub = begun;
            work(begun, found, known);
        } catch (StorageException unreadable) {
            LOG.warn("{}: could not be checked for corruption", found.directory(), unreadable);
            context.runOnContext(on -> next());
        }
    }

    private void work(LogScrub begun, Found found, Optional<Damage> known) {
        if (stopping) {
            return;
        }
        long before = begun.bytesRead();
        long startNs = System.nanoTime();
        boolean done = begun.step();
        while (!done && begun.bytesRead() - before < STEP_BYTES) {
            done = begun.step();
        }
        long bytes = begun.bytesRead() - before;
        roundBytes += bytes;
        long pauseMs = priority.pauseMs(System.nanoTime() - startNs, bytes, settings.maxBytesPerSecond());
        if (done) {
            begun.close();
            scrub = null;
            finish(begun.damage(), found, known, pauseMs);
        } else {
            schedule(pauseMs, () -> work(begun, found, known));
        }
    }

    private void finish(Optional<Damage> damage, Found found, Optional<Damage> known, long pauseMs) {
        if (LogScrub.isSame(known, damage)) {
            report(found, damage.orElseThrow());
        } else if (damage.isPresent() && known.isEmpty()) {
            schedule(pauseMs + RECHECK_DELAY_MS, () -> begin(found, damage));
            return;
        }
        if (pauseMs > 0) {
            schedule(pauseMs, this::next);
        } else {
            context.runOnContext(on -> next());
        }
    }

    private void report(Found found, Damage damage) {
        LOG.error(
                "{}: corrupt segment {} at position {}: {}",
                found.partition().topicPartition(),
                damage.segment(),
                damage.position(),
                damage.what());
        pending.await(bus.ask(bus.shardOf(found.partition()), new FoundCorrupt(found.partition())))
                .onFailure(lost -> LOG.warn("{}: could not notify the shard", found.directory(), lost));
    }

    @Override
    public Future<?> stop() {
        stopping = true;
        LogScrub running = scrub;
        if (running != null) {
            running.close();
        }
        return pending.settled(context);
    }
}
