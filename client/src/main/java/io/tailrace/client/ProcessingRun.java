// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.Lanes.Job;
import io.tailrace.client.OnFailure.Retry;
import io.tailrace.client.OnFailure.Step;
import io.tailrace.client.Processing.Plan;
import io.tailrace.client.internal.consume.AckLedger;
import io.tailrace.client.internal.consume.GroupMember;
import io.tailrace.client.internal.consume.GroupMember.Delivered;
import io.tailrace.client.internal.records.RawRecord;
import io.tailrace.client.internal.records.RawRecords.Origin;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link Processing} record by record. It reads ahead in each partition, so that slow work in one partition does
 * not block the others.
 *
 * <p>The member runs on the client's context and passes its records in bulk to the subscriber's context, where all
 * scheduling happens. A thread switch for each record would cost many times more than the record itself.
 */
final class ProcessingRun<K, V> {

    /** A partition is paused when this many of its records wait, and resumed at half that number. */
    private static final int MAX_WAITING = 1_000;

    /** How long work that completes synchronously may occupy the event loop before other tasks run. */
    static final long TURN_NANOS = 1_000_000;

    /** A record, and the ledger that tracks its acknowledgement. */
    private record Item(RawRecord record, AckLedger ledger) {}

    private final Context own;
    private final Context user;
    private final Plan<K, V> plan;
    private final GroupMember member;
    private final RecordWork<K, V> records;
    private final Function<? super ConsumerRecord<K, V>, ? extends Uni<?>> work;
    private final Lanes<Object, Item> lanes;
    private final Map<TopicPartition, Integer> waiting = new HashMap<>();
    private final Promise<Void> end = Promise.promise();

    /** True while {@link #begin()} is on the stack, to prevent recursion. */
    private boolean isBeginning;

    ProcessingRun(
            Plan<K, V> plan,
            GroupMember member,
            RecordWork<K, V> records,
            Function<? super ConsumerRecord<K, V>, ? extends Uni<?>> work) {
        this.own = records.bridge().own();
        this.user = records.user();
        this.plan = plan;
        this.member = member;
        this.records = records;
        this.work = work;
        this.lanes = new Lanes<>(plan.parallelism());
    }

    /** Completes when the stream does, and fails with the first failure that no rule handles. */
    Future<Void> run() {
        read();
        return end.future();
    }

    private void read() {
        if (end.future().isComplete()) {
            return;
        }
        member.next().onComplete(portion -> {
            if (portion.failed()) {
                end.tryFail(portion.cause());
            } else if (portion.result().isEmpty()) {
                end.tryComplete();
            } else {
                user.runOnContext(here -> {
                    portion.result().forEach(this::add);
                    begin();
                    own.runOnContext(next -> read());
                });
            }
        });
    }

    // The methods below run on the subscriber's context.

    private void add(Delivered delivered) {
        Origin origin = delivered.records().origin();
        for (Record each : delivered.records().all()) {
            if (waiting.merge(origin.partition(), 1, Integer::sum) == MAX_WAITING) {
                own.runOnContext(there -> member.hold(origin.partition(), this));
            }
            RawRecord record = RawRecord.copy(origin, each);
            lanes.add(plan.lane().apply(record), new Item(record, delivered.ledger()));
        }
    }

    private void begin() {
        if (isBeginning) {
            return;
        }
        isBeginning = true;
        long untilNanos = System.nanoTime() + TURN_NANOS;
        try {
            for (Job<Object, Item> job = lanes.next(); job != null; job = lanes.next()) {
                begin(job);
                if (System.nanoTime() - untilNanos > 0) {
                    user.runOnContext(nextTurn -> begin());
                    return;
                }
            }
        } finally {
            isBeginning = false;
        }
    }

    private void begin(Job<Object, Item> job) {
        TopicPartition partition = partition(job.item());
        if (waiting.merge(partition, -1, Integer::sum) == MAX_WAITING / 2) {
            own.runOnContext(there -> member.release(partition, this));
        }
        if (!end.future().isComplete() && job.item().ledger().begin()) {
            attempt(job, null);
        } else {
            // The processing has ended or the partition is revoked, so its next owner gets this record.
            lanes.done(job.lane());
        }
    }

    /** @param history null before the first failure */
    private void attempt(Job<Object, Item> job, OnFailure.@Nullable History history) {
        RawRecord record = job.item().record();
        Uni<?> call = records.call(record, decoded -> records.within(plan.timeout(), work.apply(decoded)));
        records.run(record, call, failure -> {
            if (failure == null) {
                done(job);
            } else {
                failed(job, history == null ? new OnFailure.History() : history, failure);
            }
        });
    }

    private void done(Job<Object, Item> job) {
        job.item().ledger().acknowledged(job.item().record().offset());
        lanes.done(job.lane());
        begin();
    }

    private void failed(Job<Object, Item> job, OnFailure.History history, Throwable failure) {
        if (end.future().isComplete() || job.item().ledger().isLost()) {
            abandon(job);
            return;
        }
        Step step = history.add(plan.onFailure(), failure);
        if (step instanceof Retry retry) {
            records.failures().report(step, job.item().record(), failure);
            records.after(retry.pause(), () -> {
                if (end.future().isComplete() || job.item().ledger().isLost()) {
                    abandon(job);
                } else {
                    attempt(job, history);
                }
            });
            return;
        }
        records.giveUp(step, job.item().record(), job.item().ledger(), failure, cause -> {
            if (cause == null) {
                done(job);
            } else {
                end.tryFail(cause);
                job.item().ledger().giveUp();
            }
        });
    }

    /** Drops a job without acknowledging its record, which the partition's next owner then gets. */
    private void abandon(Job<Object, Item> job) {
        job.item().ledger().giveUp();
        lanes.done(job.lane());
        begin();
    }

    private static TopicPartition partition(Item item) {
        return item.record().topicPartition();
    }
}
