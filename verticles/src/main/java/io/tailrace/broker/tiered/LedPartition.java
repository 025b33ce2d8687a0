// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiered;

import io.tailrace.broker.bus.BusException;
import io.tailrace.broker.time.SteadyClock;
import io.tailrace.cluster.bus.DescribeSegments;
import io.tailrace.cluster.bus.FoundCorrupt;
import io.tailrace.cluster.bus.LogRequest;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.ReadForUpload;
import io.tailrace.cluster.config.RemoteStorageConfig;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.RemoteChange;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.retention.RetainedSegment;
import io.tailrace.protocol.TieringReport;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A tiered partition during one leader epoch of this node. It takes one step at a time, and decides each from the newest
 * image, so a step with an unknown outcome needs no special care.
 */
final class LedPartition {
    private static final Logger LOG = LoggerFactory.getLogger(LedPartition.class);
    private static final int MAX_OBJECT_BYTES = 64 << 20;

    /** Objects on their way to a bucket take local space too. */
    private static final int MAX_OBJECT_BYTES_ON_LOW_DISK = 8 << 20;

    private static final long RETRY_MS = 5_000;

    /**
     * The parts that all partitions share.
     *
     * @param throttle completes when an upload of that size may begin
     */
    record Services(TieringRules rules, TieringPorts ports, StoreThreads threads, LongFunction<Future<?>> throttle) {}

    private final PartitionKey key;
    private final int leaderEpoch;
    private final Services services;
    private final TieringPorts ports;
    private RemoteStorageConfig config;

    /** The local log from {@link #describedFrom} on. It is kept, so that an idle log is not loaded again. */
    private DescribeSegments.@Nullable Reply local;

    private long describedFrom;
    private boolean isBusy;

    // Times are those of SteadyClock.
    private long nextUploadMs = Long.MIN_VALUE;
    private long nextSplitMs = Long.MIN_VALUE;
    private long nextSweepMs;
    private long lastProgressMs = SteadyClock.nowMs();

    private long sweptStartOffset = -1;
    private boolean hasFailedUpload;
    private long lagBytes;
    private long missingObjects;

    LedPartition(PartitionKey key, int leaderEpoch, RemoteStorageConfig config, Services services) {
        this.key = key;
        this.leaderEpoch = leaderEpoch;
        this.config = config;
        this.services = services;
        this.ports = services.ports();
        // The last leader may have left orphans. The jitter spreads the requests of a node that has just started.
        this.nextSweepMs =
                SteadyClock.nowMs() + Math.floorMod(ThreadLocalRandom.current().nextLong(), sweepDelayMs());
    }

    int leaderEpoch() {
        return leaderEpoch;
    }

    void update(RemoteStorageConfig changed, long highWatermark) {
        config = changed;
        if (local != null && local.highWatermark() != highWatermark) {
            local = null;
        }
    }

    TieringReport.Totals totals() {
        RemoteLog remote = remote();
        long lagMs = lagBytes == 0 ? 0 : SteadyClock.nowMs() - lastProgressMs;
        return new TieringReport.Totals(remote == null ? 0 : remote.bytes(), lagBytes, lagMs, missingObjects);
    }

    private @Nullable RemoteLog remote() {
        return ports.metadata().image().remote().log(key.topicId(), key.partition());
    }

    /** Returns null if the description of the local log does not continue the newest remote log. */
    private @Nullable TieringPlan plan() {
        RemoteLog remote = remote();
        return remote == null || local == null || describedFrom != remote.endOffset()
                ? null
                : new TieringPlan(remote, local, config, System.currentTimeMillis());
    }

    /** Takes the steps that do not need the store. Returns true if {@link #transfer} has work. */
    Future<Boolean> prepare() {
        if (isBusy) {
            return measureLag().map(false).otherwise(false);
        }
        return exclusively(() -> (plan() == null ? describe() : Future.<Void>succeededFuture())
                .compose(described -> trim())
                .compose(trimmed -> plan() == null ? describe() : Future.<Void>succeededFuture())
                .map(ready -> nextTransfer() != null)
                .recover(cause -> {
                    if (cause instanceof IOException || cause instanceof BusException) {
                        LOG.debug("{}: tiering waits: {}", key.topicPartition(), cause.getMessage());
                    } else {
                        LOG.error("{}: tiering has failed", key.topicPartition(), cause);
                    }
                    return Future.succeededFuture(false);
                }));
    }

    /** Keeps the lag current while a transfer hangs. A failure leaves the last value. */
    private Future<?> measureLag() {
        RemoteLog remote = remote();
        return remote == null
                ? Future.succeededFuture()
                : ask(new DescribeSegments(key, leaderEpoch, remote.endOffset()))
                        .onSuccess(reply -> {
                            if (reply.error() == Errors.NONE) {
                                setLag(new TieringPlan(remote, reply, config, System.currentTimeMillis())
                                        .dueSegments());
                            }
                        });
    }

    private void setLag(List<RetainedSegment> due) {
        lastProgressMs = lagBytes == 0 ? SteadyClock.nowMs() : lastProgressMs;
        lagBytes = due.stream().mapToLong(RetainedSegment::sizeBytes).sum();
    }

    /** Takes one step that needs the store. Returns true if it has succeeded. */
    Future<Boolean> transfer() {
        return exclusively(() -> {
            Supplier<Future<Void>> next = nextTransfer();
            return next == null
                    ? Future.succeededFuture(false)
                    : next.get().map(true).otherwise(false);
        });
    }

    private Future<Boolean> exclusively(Supplier<Future<Boolean>> step) {
        if (isBusy) {
            return Future.succeededFuture(false);
        }
        isBusy = true;
        return Future.succeededFuture().compose(begun -> step.get()).andThen(done -> isBusy = false);
    }

    private Future<Void> describe() {
        RemoteLog remote = remote();
        long from = remote == null ? 0 : remote.endOffset();
        return ask(new DescribeSegments(key, leaderEpoch, from)).compose(reply -> {
            local = reply.error() == Errors.NONE ? reply : null;
            describedFrom = from;
            return local == null ? refused(reply.error()) : Future.succeededFuture();
        });
    }

    private Future<Void> trim() {
        if (remote() == null && local != null) {
            return change(new RemoteChange.Trim(local.localStartOffset()));
        }
        TieringPlan plan = plan();
        return plan != null && plan.startOffset() > plan.remote().startOffset()
                ? change(new RemoteChange.Trim(plan.startOffset()))
                : Future.succeededFuture();
    }

    private @Nullable Supplier<Future<Void>> nextTransfer() {
        TieringPlan plan = plan();
        if (plan == null) {
            return null;
        }
        long nowMs = SteadyClock.nowMs();
        RemoteLog remote = plan.remote();
        List<RetainedSegment> due = plan.dueSegments();
        setLag(due);
        if (remote.startOffset() > sweptStartOffset) {
            sweepSoon();
        }
        if (ports.metadata().image().remote().storeId().isEmpty()) {
            return null;
        }
        if (nowMs >= nextSplitMs
                && !remote.spans().isEmpty()
                && remote.spans().getFirst().isGroup()) {
            return () -> split(remote);
        }
        if (nowMs >= nextSweepMs) {
            return () -> sweep(remote);
        }
        return nowMs >= nextUploadMs && !due.isEmpty()
                ? () -> upload(plan, due.getFirst().endOffset())
                : null;
    }

    /** Lets retention see the oldest objects one by one. */
    private Future<Void> split(RemoteLog remote) {
        RemoteSpan group = remote.spans().getFirst();
        return inStore(folder -> folder.members(LogFolder.of(key, remote), group))
                .compose(members -> change(new RemoteChange.Split(members)))
                .onFailure(cause -> {
                    nextSplitMs = SteadyClock.nowMs() + sweepDelayMs();
                    failed(TieringStatus.Operation.DELETE, cause);
                });
    }

    private Future<Void> sweep(RemoteLog remote) {
        ClusterImage image = ports.metadata().image();
        return inStore(folder -> new Sweep(folder, image).log(key))
                .onSuccess(missing -> {
                    ports.status().succeeded(TieringStatus.Operation.DELETE, key.topicPartition());
                    sweptStartOffset = remote.startOffset();
                    nextSweepMs = SteadyClock.nowMs() + services.rules().sweepIntervalMs();
                    RemoteLog now = remote(); // another leader may have deleted objects on purpose meanwhile
                    missingObjects = now != null && now.startOffset() == remote.startOffset() ? missing : 0;
                    if (missingObjects > 0) {
                        LOG.error(
                                "{}: {} objects are missing from the remote store, in {}",
                                key.topicPartition(),
                                missing,
                                LogFolder.of(key, remote).name());
                    }
                })
                .onFailure(cause -> {
                    nextSweepMs = SteadyClock.nowMs() + sweepDelayMs();
                    failed(TieringStatus.Operation.DELETE, cause);
                })
                .mapEmpty();
    }

    private void sweepSoon() {
        nextSweepMs = Math.min(nextSweepMs, SteadyClock.nowMs() + sweepDelayMs());
    }

    private long sweepDelayMs() {
        return Math.min(services.rules().retentionCheckMs(), services.rules().sweepIntervalMs());
    }

    private Future<Void> upload(TieringPlan plan, long toExclusive) {
        RemoteLog remote = plan.remote();
        int maxBytes = plan.local().isDiskLow() ? MAX_OBJECT_BYTES_ON_LOW_DISK : MAX_OBJECT_BYTES;
        return ask(new ReadForUpload(key, leaderEpoch, remote.endOffset(), toExclusive, maxBytes))
                .compose(read -> read.records().isEmpty()
                        ? LedPartition.<RemoteChange.Add>refused(read.error())
                        : write(remote, read).andThen(written -> read.records().release()))
                .compose(add -> change(add).onSuccess(added -> {
                    lastProgressMs = SteadyClock.nowMs();
                    ports.status().succeeded(TieringStatus.Operation.UPLOAD, key.topicPartition());
                    ports.status().uploaded(add.object().bytes());
                    if (hasFailedUpload) {
                        hasFailedUpload = false;
                        sweepSoon(); // only now is the failed object sure to be an orphan
                    }
                }))
                .onFailure(cause -> {
                    local = null;
                    nextUploadMs = SteadyClock.nowMs() + RETRY_MS;
                    sweptStartOffset = -1; // the object may exist
                    hasFailedUpload = true;
                    failed(TieringStatus.Operation.UPLOAD, cause);
                });
    }

    private Future<RemoteChange.Add> write(RemoteLog remote, ReadForUpload.Reply read) {
        long nonce = Uuid.randomUuid().getLeastSignificantBits();
        return services.throttle()
                .apply(read.records().sizeBytes())
                .compose(allowed -> inStore(folder -> new ObjectWriter(
                                folder, LogFolder.of(key, remote), remote, leaderEpoch, this::yieldToSyncs)
                        .write(read.records(), read.aborted(), nonce, System.currentTimeMillis())))
                .recover(cause -> cause instanceof StorageException it
                                && it.kind() == StorageException.Kind.CORRUPT
                                && isLeading()
                        ? ask(new FoundCorrupt(key)).transform(reported -> Future.failedFuture(cause))
                        : Future.failedFuture(cause));
    }

    private void yieldToSyncs(long readNanos) {
        long pauseNanos = ports.priority().pauseNanos(readNanos);
        if (pauseNanos > 0) {
            LockSupport.parkNanos(pauseNanos);
        }
    }

    /** Failures after the end of the epoch are expected. */
    private void failed(TieringStatus.Operation operation, Throwable cause) {
        if (isLeading()) {
            ports.status().failed(operation, key.topicPartition(), cause);
        }
    }

    private boolean isLeading() {
        return key.in(ports.metadata().image())
                .filter(it -> it.leaderEpoch() == leaderEpoch)
                .isPresent();
    }

    private <T> Future<T> inStore(StoreThreads.Task<T> task) {
        return services.threads()
                .run(ports.metadata().image().remote().storeId().orElseThrow(), folder -> {
                    folder.check();
                    return task.run(folder);
                });
    }

    private Future<Void> change(RemoteChange change) {
        return ports.submit(new ControllerRequest.ChangeRemoteLog(key.topicId(), key.partition(), leaderEpoch, change));
    }

    private <R> Future<R> ask(LogRequest<R> request) {
        return ports.bus().ask(ports.bus().shardOf(key), request);
    }

    private static <T> Future<T> refused(Errors error) {
        return Future.failedFuture(new IOException("the local log cannot be read now: " + error));
    }
}
