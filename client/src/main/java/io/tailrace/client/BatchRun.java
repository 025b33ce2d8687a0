// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.OnFailure.History;
import io.tailrace.client.OnFailure.Retry;
import io.tailrace.client.OnFailure.Step;
import io.tailrace.client.Processing.Plan;
import io.tailrace.client.internal.consume.AckLedger;
import io.tailrace.client.internal.consume.GroupMember;
import io.tailrace.client.internal.records.RawRecord;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RecordDeserializationException;
import org.jspecify.annotations.Nullable;

/**
 * Processes records in batches. Batches that run at the same time share no partition, or no key if the order is by key.
 * It runs only on the subscriber's context.
 */
final class BatchRun<K, V> {

    private record Item(RawRecord record, AckLedger ledger, Object lane) {}

    private final Plan<K, V> plan;
    private final GroupMember member;
    private final RecordWork<K, V> records;
    private final Context user;
    private final int maxRecords;
    private final Duration linger;
    private final Function<? super List<ConsumerRecord<K, V>>, ? extends Uni<?>> work;
    private final Deque<Item> waiting = new ArrayDeque<>();
    private final Set<Object> busyLanes = new HashSet<>();
    private final Map<TopicPartition, Integer> waitingCounts = new HashMap<>();
    private final Set<TopicPartition> held = new HashSet<>();
    private final Promise<Void> end = Promise.promise();
    private final PortionReader portions;
    private long timer = -1;
    private int inFlight;

    /** True if the first record has waited long enough for others. */
    private boolean isDue;

    BatchRun(
            Plan<K, V> plan,
            GroupMember member,
            RecordWork<K, V> records,
            int maxRecords,
            Duration linger,
            Function<? super List<ConsumerRecord<K, V>>, ? extends Uni<?>> work) {
        this.plan = plan;
        this.member = member;
        this.records = records;
        this.user = records.user();
        this.maxRecords = maxRecords;
        this.linger = linger;
        this.work = work;
        this.portions = new PortionReader(member, records, this::add, end, this::advance);
    }

    Future<Void> run() {
        user.runOnContext(go -> advance());
        return end.future();
    }

    private void add(List<RawRecord> arrived, AckLedger ledger) {
        for (RawRecord record : arrived) {
            waiting.add(new Item(record, ledger, plan.lane().apply(record)));
            count(record.topicPartition(), 1);
        }
    }

    /**
     * Updates the number of waiting records of a partition. A partition with too many is paused, so that the others can
     * still be read.
     */
    private void count(TopicPartition partition, int change) {
        boolean isFull = waitingCounts.merge(partition, change, Integer::sum) > (long) maxRecords * plan.maxBatches();
        if (isFull && held.add(partition)) {
            records.bridge().own().runOnContext(there -> member.hold(partition, this));
        } else if (!isFull && held.remove(partition)) {
            records.bridge().own().runOnContext(there -> member.release(partition, this));
        }
    }

    private void advance() {
        if (end.future().isComplete()) {
            return;
        }
        while (inFlight < plan.maxBatches()) {
            long available =
                    waiting.stream().filter(this::isFree).limit(maxRecords).count();
            if (available < maxRecords && !(isDue && available > 0)) {
                isDue = false;
                if (available > 0 && timer < 0) {
                    startTimer();
                }
                break;
            }
            start(takeBatch());
        }
        if (waiting.size() < maxRecords || inFlight < plan.maxBatches()) {
            portions.read();
        }
    }

    private boolean isFree(Item item) {
        return !busyLanes.contains(item.lane());
    }

    private void startTimer() {
        timer = user.owner()
                .setTimer(
                        Math.max(1, linger.toMillis()),
                        due -> user.runOnContext(back -> {
                            timer = -1;
                            isDue = true;
                            advance();
                        }));
    }

    private List<Item> takeBatch() {
        List<Item> batch = new ArrayList<>();
        for (Iterator<Item> all = waiting.iterator(); all.hasNext() && batch.size() < maxRecords; ) {
            Item item = all.next();
            if (isFree(item)) {
                all.remove();
                count(item.record().topicPartition(), -1);
                if (item.ledger().begin()) {
                    batch.add(item); // False if the partition is being revoked; its next owner then gets this record
                }
            }
        }
        return batch;
    }

    private void start(List<Item> batch) {
        user.owner().cancelTimer(timer);
        timer = -1;
        isDue = false;
        inFlight++;
        batch.forEach(item -> busyLanes.add(item.lane()));
        attempt(batch, new History(), failure -> {
            inFlight--;
            batch.forEach(item -> busyLanes.remove(item.lane()));
            if (failure == null) {
                advance();
            } else {
                batch.forEach(item -> item.ledger().giveUp());
                end.tryFail(failure);
            }
        });
    }

    /**
     * @param onEnd called in a later event-loop task, with null when the batch is done, or with the failure that ends
     *     the processing
     */
    private void attempt(List<Item> all, History history, Consumer<@Nullable Throwable> onEnd) {
        List<Item> batch = all.stream().filter(item -> !item.ledger().isLost()).toList();
        AtomicBoolean isDecoded = new AtomicBoolean();
        Uni<?> call = records.call(batch.stream().map(Item::record).toList(), readable -> {
            isDecoded.set(true);
            return records.within(plan.timeout(), work.apply(readable));
        });
        records.run(
                call,
                failure -> user.runOnContext(later -> {
                    if (failure == null) {
                        batch.forEach(BatchRun::acknowledge);
                        onEnd.accept(null);
                    } else if (!isDecoded.get() && failure instanceof RecordDeserializationException unreadable) {
                        attemptWithout(unreadable, batch, history, onEnd);
                    } else {
                        failed(batch, history, failure, onEnd);
                    }
                }));
    }

    /** Applies the failure rule to the unreadable record, and then tries the rest of the batch. */
    private void attemptWithout(
            RecordDeserializationException unreadable,
            List<Item> batch,
            History history,
            Consumer<@Nullable Throwable> onEnd) {
        Item bad = batch.stream()
                .filter(item -> item.record().offset() == unreadable.offset()
                        && item.record().topicPartition().equals(unreadable.topicPartition()))
                .findFirst()
                .orElseThrow();
        List<Item> others = batch.stream().filter(item -> !item.equals(bad)).toList();
        giveUp(
                bad,
                history.add(plan.onFailure(), unreadable),
                unreadable,
                andThen(onEnd, () -> attempt(others, history, onEnd)));
    }

    private void failed(List<Item> batch, History history, Throwable failure, Consumer<@Nullable Throwable> onEnd) {
        if (end.future().isComplete()) {
            onEnd.accept(failure);
            return;
        }
        Step step = history.add(plan.onFailure(), failure);
        if (step instanceof Retry retry) {
            records.failures().report(step, batch.get(0).record(), failure);
            records.after(retry.pause(), () -> attempt(batch, history, onEnd));
        } else if (step instanceof OnFailure.Stop) {
            onEnd.accept(records.failures().stop(batch.get(0).record(), batch.size(), failure));
        } else if (batch.size() == 1) {
            giveUp(batch.get(0), step, failure, onEnd);
        } else {
            attemptEach(batch.iterator(), history, onEnd);
        }
    }

    /** Retries a failed batch one record at a time, to find the records that cause the failure. */
    private void attemptEach(Iterator<Item> items, History history, Consumer<@Nullable Throwable> onEnd) {
        if (items.hasNext()) {
            attempt(List.of(items.next()), history.copy(), andThen(onEnd, () -> attemptEach(items, history, onEnd)));
        } else {
            onEnd.accept(null);
        }
    }

    private static Consumer<@Nullable Throwable> andThen(Consumer<@Nullable Throwable> onFailure, Runnable next) {
        return failure -> {
            if (failure == null) {
                next.run();
            } else {
                onFailure.accept(failure);
            }
        };
    }

    private void giveUp(Item item, Step step, Throwable failure, Consumer<@Nullable Throwable> onEnd) {
        records.giveUp(step, item.record(), item.ledger(), failure, cause -> {
            if (cause == null) {
                acknowledge(item);
            }
            user.runOnContext(later -> onEnd.accept(cause));
        });
    }

    private static void acknowledge(Item item) {
        item.ledger().acknowledged(item.record().offset());
    }
}
