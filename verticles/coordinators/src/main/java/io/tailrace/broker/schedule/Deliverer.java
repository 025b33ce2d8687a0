// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.schedule;

import io.tailrace.broker.outbox.Outbox;
import io.tailrace.cluster.bus.Append;
import io.tailrace.cluster.bus.LeaderClaim;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ImportState;
import io.tailrace.cluster.metadata.ScheduleTopics;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.schedule.Intent;
import io.tailrace.cluster.schedule.Refusals;
import io.tailrace.cluster.schedule.RefusedSchedules;
import io.tailrace.cluster.schedule.Round;
import io.tailrace.cluster.schedule.ScheduleStore;
import io.tailrace.cluster.schedule.Waiting;
import io.tailrace.cluster.store.StoreReader;
import io.tailrace.cluster.store.StoreSnapshot;
import io.tailrace.log.LogConfig;
import io.tailrace.protocol.Backoff;
import io.tailrace.protocol.schedule.ScheduleListing;
import io.tailrace.protocol.schedule.SchedulePause;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers the due records of one partition during one leader epoch, through an {@link Outbox}.
 *
 * <p>A round saves an {@link Intent}, and writes those of its schedules that still wait. Their tombstones are saved with
 * the next intent. After any failure, the deliverer discards its state, and recovers from the log as a new leader does.
 *
 * <p>Confined to a worker context, except for {@link #stop} and the methods that report its state.
 */
final class Deliverer {
    private static final Logger LOG = LoggerFactory.getLogger(Deliverer.class);
    private static final Backoff BACKOFF = new Backoff(50, 2_000);

    /** A step of the wall clock is noticed after this time. */
    private static final long CLOCK_CHECK_MS = 1_000;

    /** An idle deliverer checks this often that the store has reached the end of the log. */
    private static final long IDLE_WAIT_MS = 5_000;

    private static final String NO_MEMORY = "other partitions use all the memory for deliveries";
    private static final long MEMORY_WAIT_MS = 20;
    private static final long STUCK_MS = 10_000;
    private static final long DROP_WAIT_MS = 5_000;

    /** A write that has timed out may still reach the target for this long, because a leader cannot fence itself. */
    private static final long DOUBT_MS = 60_000;

    private final Context context;
    private final ScheduleDependencies deps;
    private final PartitionKey partition;
    private final ScheduleLog log;
    private final Outbox outbox;
    private final Refusals refusals = new Refusals();

    /** The schedules that are in the target, and have no tombstone yet. */
    private final List<Waiting> delivered = new ArrayList<>();

    private boolean hasIntent;
    private long doubtUntilMs;
    private long nextCatchUpMs = Long.MIN_VALUE;
    private long chargedBytes;
    private int failures;
    private @Nullable Settings settings;

    /** The request that the next step serves. Only the steps may append, because the shard has one watch of keys. */
    private @Nullable Drop drop;

    /** Ends the current sleep. */
    private Promise<Boolean> alarm = Promise.promise();

    private volatile RefusedSchedules refused = RefusedSchedules.NONE;
    private volatile long firstDueMs = Long.MAX_VALUE;
    private volatile double waiting = Double.NaN;
    private volatile long stuckAtMs = SteadyClock.nowMs() + STUCK_MS;
    private volatile String failure = "";

    private record Settings(
            long imageVersion, TopicImage target, Round.Route route, LogConfig own, LogConfig ofTarget) {}

    private record Drop(long untilMs, Promise<Integer> dropped) {}

    Deliverer(Context context, ScheduleDependencies deps, LeaderClaim claim) {
        this.context = context;
        this.deps = deps;
        this.partition = claim.partition();
        this.log = new ScheduleLog(context, deps, claim);
        this.outbox = new Outbox(context, deps.log(), deps.producerIds(), claim);
    }

    void start() {
        run(() -> log.catchUp().compose(current -> recover()));
    }

    void stop() {
        log.close();
    }

    private void run(Supplier<Future<?>> step) {
        Future.succeededFuture().compose(now -> step.get().mapEmpty()).onComplete(result -> {
            if (log.isClosed()) {
                charge(0);
            } else if (result.succeeded()) {
                context.runOnContext(next -> run(this::step));
            } else {
                onFailure(result.cause());
            }
        });
    }

    private void onFailure(Throwable cause) {
        LOG.debug("{}: cannot deliver schedules, retrying", partition.topicPartition(), cause);
        failure = Objects.requireNonNullElse(cause.getMessage(), cause.toString());
        delivered.clear();
        refusals.restart();
        refused = RefusedSchedules.NONE;
        outbox.reset();
        charge(0);
        context.owner().setTimer(BACKOFF.delayMs(failures++), timer -> start());
    }

    /** @param idleMs how long the deliverer is about to sleep, which does not count as being stuck */
    private void onProgress(long idleMs) {
        failures = 0;
        stuckAtMs = SteadyClock.nowMs() + idleMs + STUCK_MS;
        failure = "";
    }

    private Future<?> step() {
        if (hasIntent) {
            // If planning fails, save the tombstones anyway. The next step plans again, and reports the failure.
            return Future.succeededFuture()
                    .compose(now -> plan())
                    .transform(next -> next.succeeded() && next.result().isPresent()
                            ? deliver(next.result().get())
                            : save(null, List.of()).compose(saved -> yieldMemory()));
        }
        Drop requested = drop;
        if (requested != null) {
            drop = null;
            return Future.succeededFuture()
                    .compose(now -> cancelDue(requested.untilMs))
                    .andThen(requested.dropped);
        }
        return plan().compose(next -> next.isPresent() ? deliver(next.get()) : sleep());
    }

    /** The first save makes the shard watch the keys, so that the second cancels no newer schedule. */
    private Future<Integer> cancelDue(long untilMs) {
        if (!isPaused()) {
            return Future.failedFuture("the schedules are not paused");
        }
        if (deps.memory().isOverLimit()) {
            return Future.failedFuture(NO_MEMORY);
        }
        Round round;
        try (StoreSnapshot store = log.snapshot()) {
            round = Round.toCancel(store, deps.configs().apply(own()), untilMs);
        }
        charge(round.heapBytes());
        return log.save(List.of(), null, round.all())
                .compose(watched -> log.save(round.all(), null, List.of()))
                .andThen(saved -> charge(0));
    }

    /** @param found the partitions that already have their batch */
    private record Plan(Round round, TopicImage target, Intent intent, Set<Integer> found) {}

    private Future<Optional<Plan>> plan() {
        long wallMs = System.currentTimeMillis();
        try (StoreSnapshot store = log.snapshot()) {
            if (nextDueMs(store) > wallMs || isPaused()) {
                refusals.restart();
                refused = RefusedSchedules.NONE;
                return Future.succeededFuture(Optional.empty());
            }
            if (deps.memory().isOverLimit()) {
                return Future.succeededFuture(Optional.empty());
            }
            Settings now = settings();
            refusals.update(store, now.ofTarget, wallMs, SteadyClock.nowMs());
            refused = refusals.passed();
            Round round = Round.ofDue(store, now.route, delivered, refusals, now.own, now.ofTarget, wallMs);
            if (round.all().isEmpty()) {
                return Future.succeededFuture(Optional.empty());
            }
            charge(chargedBytes + round.heapBytes());
            return Future.join(round.partitions().stream()
                            .map(to -> outbox.reserve(PartitionKey.of(now.target, to))
                                    .map(slot -> new Intent.Batch(
                                            to, slot.fromOffset(), slot.producerId(), slot.sequence())))
                            .toList())
                    .map(slots -> Optional.of(new Plan(round, now.target, round.intent(slots.list()), Set.of())));
        }
    }

    /** Releases this round's memory, and pauses if other partitions may be waiting for it. */
    private Future<Void> yieldMemory() {
        boolean isContended = deps.memory().isOverLimit();
        charge(0);
        return isContended ? context.owner().timer(MEMORY_WAIT_MS) : Future.succeededFuture();
    }

    /** Waits until a record is due or the store changes. */
    private Future<Void> sleep() {
        charge(0);
        try (StoreSnapshot store = log.snapshot()) {
            boolean hasRecords = nextDueMs(store) != Long.MAX_VALUE;
            long waitMs = hasRecords ? CLOCK_CHECK_MS : IDLE_WAIT_MS;
            if (hasRecords && !isPaused()) {
                settings(); // reports a misspelt target before the first record is due
                long dueMs = ScheduleStore.nextDueMs(store, refusals.passed());
                waitMs = Math.clamp(dueMs - System.currentTimeMillis(), 1, CLOCK_CHECK_MS);
            }
            if (waitMs == 1 && deps.memory().isOverLimit()) {
                failure = NO_MEMORY;
                return context.owner().timer(MEMORY_WAIT_MS);
            }
            onProgress(waitMs);
            Promise<Boolean> woken = Promise.promise();
            alarm = woken;
            log.whenApplied(store.offset() + 1, waitMs).onComplete(woken::tryComplete, woken::tryFail);
            return woken.future().compose(now -> afterSleep());
        }
    }

    /** Due records may be hidden behind an open transaction. The wait for the end of the log makes the status report that. */
    private Future<Void> afterSleep() {
        onProgress(0);
        if (SteadyClock.nowMs() < nextCatchUpMs) {
            return Future.succeededFuture();
        }
        nextCatchUpMs = SteadyClock.nowMs() + IDLE_WAIT_MS;
        return log.catchUp();
    }

    /** Also updates the figures that other threads report. */
    private long nextDueMs(StoreReader store) {
        waiting = (double) ScheduleStore.count(store);
        firstDueMs = ScheduleStore.nextDueMs(store);
        return firstDueMs;
    }

    /** Completes the round of a saved intent, after a search for the batches that were written. */
    private Future<Void> recover() {
        Intent intent;
        Round round;
        try (StoreSnapshot store = log.snapshot()) {
            nextDueMs(store);
            intent = ScheduleStore.intent(store);
            hasIntent = intent != null;
            if (intent == null) {
                return Future.succeededFuture();
            }
            if (deps.memory().isOverLimit()) {
                return Future.failedFuture(NO_MEMORY);
            }
            round = Round.of(
                    store, intent, partition.partition(), own().partitions().size());
        }
        ClusterImage image = deps.metadata().image();
        if (round.all().isEmpty()
                || (image.topic(intent.target()).isEmpty() && !intent.target().equals(targetName()))) {
            return Future.succeededFuture();
        }
        charge(round.heapBytes());
        TopicImage target = target(image, intent.target());
        Set<Integer> found = new HashSet<>();
        List<Future<Intent.Batch>> searches = new ArrayList<>();
        for (Intent.Batch batch : intent.batches()) {
            if (round.partitions().contains(batch.partition())
                    && batch.partition() < target.partitions().size()) {
                Outbox.Slot slot = slot(target, batch);
                searches.add(outbox.search(slot.target(), slot.fromOffset(), slot::holds)
                        .map(result -> {
                            if (result.isFound()) {
                                found.add(batch.partition());
                            }
                            return new Intent.Batch(
                                    batch.partition(), result.offset(), batch.producerId(), batch.sequence());
                        }));
            }
        }
        return Future.join(searches)
                .compose(searched -> deliver(new Plan(round, target, round.intent(searched.list()), found)));
    }

    private Future<Void> deliver(Plan plan) {
        return save(plan.intent, plan.round.all()).compose(saved -> {
            charge(plan.round.heapBytes());
            List<Intent.Batch> open = new ArrayList<>(plan.intent.batches());
            List<Future<Void>> writes = new ArrayList<>();
            List<List<Waiting>> current;
            try (StoreSnapshot store = log.snapshot()) {
                current = open.stream()
                        .map(it -> ScheduleStore.stillWaiting(store, plan.round.batch(it.partition())))
                        .toList();
            }
            for (int i = 0; i < current.size(); i++) {
                Intent.Batch batch = plan.intent.batches().get(i);
                writes.add(write(plan, batch, current.get(i), () -> open.remove(batch)));
            }
            return Future.join(writes).transform(all -> {
                if (all.succeeded()) {
                    onProgress(0);
                    return Future.succeededFuture();
                }
                return save(open.isEmpty() ? null : plan.intent.with(open), List.of())
                        .compose(partial -> Future.failedFuture(all.cause()));
            });
        });
    }

    /** @param onSettled called when it is certain whether the target has the batch */
    private Future<Void> write(Plan plan, Intent.Batch batch, List<Waiting> schedules, Runnable onSettled) {
        if (schedules.isEmpty() || plan.found.contains(batch.partition())) {
            delivered.addAll(schedules);
            onSettled.run();
            return Future.succeededFuture();
        }
        long wallMs = System.currentTimeMillis();
        if (wallMs < schedules.getLast().dueMs() || !plan.intent.target().equals(targetName()) || isPaused()) {
            if (SteadyClock.nowMs() < doubtUntilMs) {
                return Future.failedFuture(
                        "the clock, the target or the pause has changed during a write, whose result is not known yet");
            }
            onSettled.run();
            return Future.succeededFuture();
        }
        Outbox.Slot slot = slot(plan.target, batch);
        return outbox.writeOrFind(
                        slot,
                        schedules.stream().map(it -> it.deliveredAt(wallMs)).toList())
                .otherwise(Append.Result.refused(Errors.REQUEST_TIMED_OUT))
                .compose(result -> {
                    Errors error = result.error();
                    String message = Objects.requireNonNullElse(result.message(), error.name());
                    if (error != Errors.NONE && refusals.onRefused(schedules, error, message, SteadyClock.nowMs())) {
                        onSettled.run();
                        return Future.succeededFuture();
                    }
                    if (error == Errors.NONE || Outbox.isSlotLost(error) || Outbox.isTooLarge(error)) {
                        onSettled.run();
                    } else if (error.exception() instanceof RetriableException) {
                        doubtUntilMs = SteadyClock.nowMs() + DOUBT_MS;
                    }
                    if (error != Errors.NONE) {
                        return Future.failedFuture(
                                "the target " + slot.target().topicPartition() + " rejects the records, beginning with "
                                        + RefusedSchedules.describe(schedules.getFirst()) + ": " + message);
                    }
                    delivered.addAll(schedules);
                    long acknowledgedMs = System.currentTimeMillis();
                    schedules.forEach(it -> deps.onDelivered().accept(it.latenessMs(acknowledgedMs)));
                    return Future.succeededFuture();
                });
    }

    private Future<Void> save(@Nullable Intent intent, List<Waiting> next) {
        return log.save(delivered, intent, next).map(saved -> {
            delivered.clear();
            hasIntent = intent != null;
            return null;
        });
    }

    private static Outbox.Slot slot(TopicImage target, Intent.Batch batch) {
        return new Outbox.Slot(
                PartitionKey.of(target, batch.partition()), batch.fromOffset(), batch.producerId(), batch.sequence());
    }

    private void charge(long bytes) {
        deps.memory().add(bytes - chargedBytes);
        chargedBytes = bytes;
    }

    private TopicImage own() {
        return deps.metadata().image().topic(partition.topicId()).orElseThrow();
    }

    private String targetName() {
        return ScheduleTopics.target(own().configs());
    }

    private boolean isPaused() {
        return SchedulePause.of(own().configs()) != SchedulePause.NONE;
    }

    private Settings settings() {
        ClusterImage image = deps.metadata().image();
        if (settings == null || settings.imageVersion != image.version()) {
            TopicImage target = target(image, targetName());
            ScheduleTopics.targetDefect(target).ifPresent(defect -> {
                throw new IllegalStateException(defect);
            });
            Settings before = settings;
            settings = new Settings(
                    image.version(),
                    target,
                    new Round.Route(
                            partition.partition(),
                            own().partitions().size(),
                            target.name(),
                            target.partitions().size()),
                    deps.configs().apply(own()),
                    deps.configs().apply(target));
            if (before != null
                    && !(before.ofTarget.equals(settings.ofTarget)
                            && before.target.id().equals(target.id()))) {
                refusals.onOtherTarget();
            }
        }
        return settings;
    }

    private static TopicImage target(ClusterImage image, String name) {
        TopicImage target = image.topic(name)
                .orElseThrow(() -> new IllegalStateException("the target " + name + " does not exist"));
        if (ImportState.follows(target)) {
            throw new IllegalStateException("the target " + name + " is still being mirrored or restored");
        }
        return target;
    }

    /** Any thread may call this. */
    Future<ScheduleListing> list(ScheduleListing.ListSchedules query) {
        Promise<ScheduleListing> listing = Promise.promise();
        context.runOnContext(now -> readListing(query).onComplete(listing));
        return listing.future();
    }

    /** Cancels one batch of due schedules during a pause, and returns their number. Any thread may call this. */
    Future<Integer> dropDue(long untilMs) {
        Drop requested = new Drop(untilMs, Promise.promise());
        context.runOnContext(now -> {
            if (drop != null) {
                requested.dropped.fail("another request is dropping schedules");
                return;
            }
            drop = requested;
            alarm.tryComplete(false);
            context.owner().setTimer(DROP_WAIT_MS, late -> {
                if (requested.equals(drop)) {
                    drop = null;
                    requested.dropped.fail(problem().orElse("the partition is busy"));
                }
            });
        });
        return requested.dropped.future();
    }

    private Future<ScheduleListing> readListing(ScheduleListing.ListSchedules query) {
        return log.readCurrent((store, isIncomplete) -> new ScheduleListing(
                targetName(),
                ScheduleStore.count(store),
                isIncomplete
                        ? ScheduleLog.OPEN_TRANSACTION + "; records written since it began are not listed"
                        : problem().orElse(failure),
                items(store, query),
                Optional.of(SchedulePause.of(own().configs())).filter(it -> it != SchedulePause.NONE),
                isIncomplete));
    }

    private List<ScheduleListing.Item> items(StoreReader store, ScheduleListing.ListSchedules query) {
        Optional<LogConfig> target = deps.metadata().image().topic(targetName()).map(deps.configs());
        return ScheduleStore.list(store, query, it -> target.flatMap(config -> refusals.cause(it, config)));
    }

    /** Returns true if a record has been due for {@link #STUCK_MS}. */
    boolean hasOverdue() {
        return firstDueMs < System.currentTimeMillis() - STUCK_MS;
    }

    RefusedSchedules refused() {
        return refused;
    }

    /** Returns the number of waiting records, or NaN before the store is loaded. */
    double waiting() {
        return waiting;
    }

    /** Returns the cause if the partition has been unable to deliver for {@link #STUCK_MS}. */
    Optional<String> problem() {
        return SteadyClock.nowMs() < stuckAtMs
                ? Optional.empty()
                : Stream.of(
                                log.waitReason(),
                                failure,
                                "the replicas of the scheduling topic or of the target do not respond")
                        .filter(it -> !it.isEmpty())
                        .findFirst();
    }
}
