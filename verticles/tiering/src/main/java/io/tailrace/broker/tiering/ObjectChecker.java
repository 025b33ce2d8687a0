// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.broker.store.DamagedObjectException;
import io.tailrace.broker.store.Deadlines;
import io.tailrace.broker.tiering.ClusterFolder.Located;
import io.tailrace.broker.tiering.ObjectHealth.Damage;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.RemoteImage;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import io.tailrace.log.disk.Disk;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks remote objects, and has {@link ObjectRepair} write a missing or damaged one again. It runs on leaders and
 * followers. Use it from one Vert.x context.
 */
final class ObjectChecker {
    /** As many as there are uploads, so that checks keep up with them. */
    static final int THREADS = 4;

    private static final Logger LOG = LoggerFactory.getLogger(ObjectChecker.class);
    private static final int MAX_OBJECTS_PER_CALL = 64;

    /** The result of reading an object. {@code damage} is null if the object is good. */
    private record Finding(Located object, @Nullable String damage) {}

    private final TieringSettings settings;
    private final TieringDependencies dependencies;
    private final StoreThreads threads;
    private final ObjectHealth health;
    private final ObjectRepair repair;
    private final BackupHold backupHold = new BackupHold();

    /**
     * The last unfinished check of each partition. They run one at a time, which keeps two repairs of an object apart.
     * At most three wait, because retention, the scrub and {@link #tick} each wait for their previous one.
     */
    private final Map<PartitionKey, Future<Long>> lastChecks = new HashMap<>();

    private final AtomicLong verifiedBytes = new AtomicLong();
    private boolean isRechecking;

    ObjectChecker(
            Vertx vertx, TieringSettings settings, TieringDependencies dependencies, StoreThreads threads, Disk disk) {
        this.settings = settings;
        this.dependencies = dependencies;
        this.threads = threads;
        this.health = dependencies.status().health();
        this.repair = new ObjectRepair(vertx, settings, dependencies, threads, disk);
    }

    /** Implements {@link io.tailrace.broker.partitions.RemoteStore#neededFrom}. Any thread may call this. */
    long neededFrom(PartitionKey key, RemoteLog log) {
        long forBackup = backupHold.neededFrom(
                key, log.endOffset(), dependencies.backup().copiedEnd(key), SteadyClock.nowMs());
        return repair.peers().haveStore(key) ? forBackup : 0;
    }

    /** Implements {@link io.tailrace.broker.partitions.RemoteStore#confirm}. The result always succeeds. */
    Future<Long> confirm(PartitionKey key, long from, long toExclusive, boolean isFull) {
        return confirm(key, from, toExclusive, isFull, MAX_OBJECTS_PER_CALL);
    }

    private Future<Long> confirm(PartitionKey key, long from, long toExclusive, boolean isFull, int objectsLeft) {
        return from >= toExclusive || objectsLeft == 0
                ? Future.succeededFuture(from)
                : check(key, from, isFull)
                        .compose(next -> next > from
                                ? confirm(key, next, toExclusive, isFull, objectsLeft - 1)
                                : Future.succeededFuture(from));
    }

    /** Returns the size of all objects that checks have read completely. */
    long verifiedBytes() {
        return verifiedBytes.get();
    }

    /** Forgets the damage of deleted records, and checks the other damaged ranges when they are due. */
    void tick() {
        repair.peers().tick();
        backupHold.forgetIf(key -> !isLeading(key));
        RemoteImage image = dependencies.metadata().image().remote();
        List<Damage> due = new ArrayList<>();
        for (Damage damage : health.damages()) {
            if (damage.isObsolete(image)) {
                health.remove(damage);
            } else if (isDue(damage) && due.size() < MAX_OBJECTS_PER_CALL) {
                due.add(damage);
            }
        }
        if (!isRechecking) {
            isRechecking = true;
            Future<?> all = Future.succeededFuture();
            for (Damage damage : due) {
                all = all.compose(previous -> recheck(damage));
            }
            all.onComplete(done -> isRechecking = false);
        }
    }

    /** A new leader does not wait, because it has more sources than it had as a follower. */
    private boolean isDue(Damage damage) {
        return damage.nextCheckMs() <= SteadyClock.nowMs() || (!damage.isLost() && isLeading(damage.partition()));
    }

    private Future<Long> recheck(Damage damage) {
        RemoteLog log = remote(damage.partition());
        return check(damage.partition(), Math.max(damage.startOffset(), log == null ? 0 : log.startOffset()), true);
    }

    private @Nullable RemoteLog remote(PartitionKey key) {
        return dependencies.metadata().image().remote().log(key.topicId(), key.partition());
    }

    /** Checks the object that has an offset. Returns its end offset if it is good now, and otherwise that offset. */
    Future<Long> check(PartitionKey key, long offset, boolean isFull) {
        Future<Long> check = lastChecks
                .getOrDefault(key, Future.succeededFuture())
                .transform(previous -> checkNow(key, offset, isFull));
        lastChecks.put(key, check);
        return check.andThen(done -> lastChecks.remove(key, check));
    }

    private Future<Long> checkNow(PartitionKey key, long offset, boolean isFull) {
        RemoteLog log = remote(key);
        if (log == null
                || offset < log.startOffset()
                || offset >= log.endOffset()
                || health.find(key, log.generation(), offset, offset + 1)
                        .filter(known -> !isDue(known))
                        .isPresent()) {
            return Future.succeededFuture(offset);
        }
        boolean isLeading = isLeading(key);
        return inStore(folder -> inspect(folder, key, log, offset, isFull))
                .compose(found -> found.damage() == null
                        ? Future.succeededFuture(found)
                        : repair(key, log, found.object(), found.damage(), isLeading))
                .compose(found -> record(key, log, found, isLeading)
                        .map(found.damage() == null ? found.object().span().endOffset() : offset))
                .onSuccess(next -> dependencies.status().succeeded(TieringStatus.Operation.CHECK, key.topicPartition()))
                .onFailure(cause ->
                        dependencies.status().failed(TieringStatus.Operation.CHECK, key.topicPartition(), cause))
                .otherwise(offset);
    }

    private Finding inspect(ClusterFolder folder, PartitionKey key, RemoteLog log, long offset, boolean isFull)
            throws IOException {
        Finding first = read(folder, key, log, offset, isFull);
        if (first.damage() == null) {
            return first;
        }
        // The object only seems damaged if the store is not mounted, the secret is wrong, or a response was changed on
        // its way.
        folder.check();
        return read(folder, key, log, offset, isFull);
    }

    private Finding read(ClusterFolder folder, PartitionKey key, RemoteLog log, long offset, boolean isFull)
            throws IOException {
        LogFolder logFolder = LogFolder.of(key, log);
        Located object = folder.locate(logFolder, log, offset);
        RemoteSpan span = object.span();
        if (span.isGroup()) {
            return new Finding(object, "several objects in " + logFolder.name() + " are missing or damaged");
        }
        try {
            ObjectIndex index = folder.index(logFolder, span);
            long nowMs = SteadyClock.nowMs();
            if (health.find(key, log.generation(), span.startOffset(), span.endOffset())
                            .isPresent()
                    || (isFull && !health.wasVerifiedSince(span, nowMs - settings.sweepIntervalMs()))) {
                verifiedBytes.addAndGet(span.bytes());
                folder.verify(logFolder.resolve(LogFolder.leaf(span)), index, span.object());
                health.verified(span, nowMs);
            }
            return new Finding(object, null);
        } catch (DamagedObjectException damaged) {
            return new Finding(object, Deadlines.reason(damaged));
        }
    }

    /** Returns a finding without damage if the object has been written again. */
    private Future<Finding> repair(PartitionKey key, RemoteLog log, Located object, String damage, boolean isLeading) {
        return object.span().isGroup()
                ? Future.succeededFuture(new Finding(object, damage))
                : repair.repair(key, log, object, damage, isLeading)
                        .map(left -> new Finding(object, left.orElse(null)));
    }

    private boolean isLeading(PartitionKey key) {
        return key.in(dependencies.metadata().image())
                .filter(it -> it.leader() == dependencies.nodeId())
                .isPresent();
    }

    /** Updates the known damage, in memory and in the store. */
    private Future<?> record(PartitionKey key, RemoteLog log, Finding found, boolean isLeading) {
        RemoteSpan span = found.object().span();
        LogFolder logFolder = LogFolder.of(key, log);
        Damage known = health.find(key, log.generation(), span.startOffset(), span.endOffset())
                .orElse(null);
        if (found.damage() == null) {
            health.clear(key, log.generation(), span.startOffset(), span.endOffset());
            return known == null
                    ? Future.succeededFuture()
                    : inStore(folder -> {
                        new DamageNotes(folder).remove(logFolder, known.startOffset(), known.endOffset());
                        return true;
                    });
        }
        long nextCheckMs = SteadyClock.nowMs() + Math.min(settings.retentionCheckMs(), settings.sweepIntervalMs());
        Damage damage = Damage.of(key, log.generation(), span, found.damage(), nextCheckMs, isLeading);
        if (damage.isObsolete(dependencies.metadata().image().remote())) {
            return Future.succeededFuture();
        }
        if (known == null || known.nextCheckMs() == Long.MIN_VALUE) {
            LOG.error(damage.describe());
        }
        health.damaged(damage);
        return inStore(folder -> {
            DamageNotes notes = new DamageNotes(folder);
            notes.add(logFolder, span.startOffset(), span.endOffset());
            if (known != null && (known.startOffset() != span.startOffset() || known.endOffset() != span.endOffset())) {
                notes.remove(logFolder, known.startOffset(), known.endOffset());
            }
            return true;
        });
    }

    private <T> Future<T> inStore(StoreThreads.Task<T> task) {
        return threads.run(dependencies.metadata().image().remote().storeId().orElseThrow(), task);
    }
}
