// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.subscription.Cancellable;
import io.smallrye.mutiny.subscription.UniSubscriber;
import io.smallrye.mutiny.subscription.UniSubscription;
import io.tailrace.client.internal.produce.SendTimeoutException;
import io.tailrace.client.internal.records.RawRecord;
import io.tailrace.client.internal.runtime.BlockingCaller;
import io.tailrace.client.internal.runtime.Traces;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * One call of the application's work: it decodes the records, runs the work, and reports once when the work has really
 * ended. That may be long after a cancellation. The work may signal from any thread; everything else runs on the
 * subscriber's context.
 */
final class Call implements UniSubscriber<Object> {

    /** The application's work. It passes itself to {@link #subscribe} or to {@link #runBlocking}. */
    interface Work<K, V> {
        void start(List<ConsumerRecord<K, V>> records, Call call);
    }

    private static final Duration POLL = Duration.ofMillis(100);

    /** How many polls a cancelled call waits for an executor to start it. The executor may have dropped it. */
    private static final int MAX_QUEUED_POLLS = 600;

    private final RecordWork<?, ?> records;
    private final @Nullable Duration timeout;
    private final Consumer<@Nullable Throwable> onEnd;
    private final io.smallrye.mutiny.Context subscriberContext = io.smallrye.mutiny.Context.empty();
    private Traces.@Nullable Work span;
    private @Nullable Cancellable decoding;
    private @Nullable BlockingCaller blockingCaller;
    private long timer = -1;
    private boolean isDecoded;
    private boolean isSubscribed;

    /** The thread that is inside {@link #start}, until the work signals on it. Other threads only see that it is not theirs. */
    private @Nullable Thread starter;

    private @Nullable Throwable immediateFailure;

    /** The thread of blocking work while it may be interrupted. Guarded by this. */
    private @Nullable Thread blocked;

    /** The thread on which the work's {@code Uni} has confirmed the subscription, unless that is the starter. */
    private volatile @Nullable Thread worker;

    private volatile @Nullable UniSubscription subscription;
    private volatile @Nullable Throwable cancellation;
    private volatile boolean hasSignalled;
    private volatile boolean hasEnded;

    /** @param onEnd receives the failure or null; at once if the work ends at once */
    Call(RecordWork<?, ?> records, @Nullable Duration timeout, Consumer<@Nullable Throwable> onEnd) {
        this.records = records;
        this.timeout = timeout;
        this.onEnd = onEnd;
    }

    /** @param traced the record whose trace the work continues, or null */
    <K, V> void start(@Nullable RawRecord traced, Uni<List<ConsumerRecord<K, V>>> input, Work<K, V> work) {
        if (traced == null || !records.bridge().traces().isOn()) {
            decode(input, work);
        } else {
            span = records.bridge().traces().begin(records.user(), traced);
            span.context().runOnContext(go -> decode(input, work));
        }
    }

    private <K, V> void decode(Uni<List<ConsumerRecord<K, V>>> input, Work<K, V> work) {
        starter = Thread.currentThread();
        decoding = input.subscribe().with(decoded -> invoke(decoded, work), this::signal);
        boolean isOver = starter == null;
        starter = null;
        if (isOver) {
            end(immediateFailure);
        }
    }

    private <K, V> void invoke(List<ConsumerRecord<K, V>> decoded, Work<K, V> work) {
        isDecoded = true;
        if (decoded.isEmpty() || hasEnded) {
            signal(null);
            return;
        }
        try {
            Runnable closeScope = openScope();
            try {
                work.start(decoded, this);
            } finally {
                closeScope.run();
            }
        } catch (Throwable failure) {
            signal(failure);
        }
        Duration limit = timeout;
        if (limit != null && !hasSignalled) {
            timer = records.after(limit, () -> timedOut(limit));
        }
    }

    private Runnable openScope() {
        return span == null ? () -> {} : records.bridge().traces().openScope(span.context());
    }

    /** Returns false if the call has not got past the deserializers. */
    boolean isDecoded() {
        return isDecoded;
    }

    void subscribe(Uni<?> work) {
        if (cancellation != null) {
            signal(cancellation);
        } else {
            isSubscribed = true;
            Objects.requireNonNull(work, "the work has returned null instead of a Uni")
                    .subscribe()
                    .withSubscriber(this);
        }
    }

    <T> void runBlocking(BlockingWork<? super T> work, T input) {
        BlockingCaller caller = new BlockingCaller(span == null ? records.user() : span.context());
        blockingCaller = caller;
        CallThreads.start(() -> {
            Runnable undo = records.bridge().register(caller);
            Throwable failure = null;
            try {
                Runnable closeScope = openScope();
                try {
                    setBlocked(Thread.currentThread());
                    if (cancellation == null) {
                        work.accept(input);
                    }
                } finally {
                    setBlocked(null);
                    closeScope.run();
                }
            } catch (Throwable thrown) {
                failure = thrown;
            }
            undo.run();
            signal(failure);
        });
    }

    private synchronized void setBlocked(@Nullable Thread thread) {
        blocked = thread;
    }

    private synchronized void interrupt() {
        if (blocked != null) {
            blocked.interrupt();
        }
    }

    @Override
    public io.smallrye.mutiny.Context context() {
        return subscriberContext;
    }

    @Override
    public void onSubscribe(UniSubscription started) {
        if (!Thread.currentThread().equals(starter) && !hasEnded) {
            worker = Thread.currentThread();
            records.threads().entered(Thread.currentThread(), this);
        }
        subscription = started;
        if (cancellation != null) {
            started.cancel();
        }
    }

    @Override
    public void onItem(@Nullable Object ignored) {
        signal(null);
    }

    @Override
    public void onFailure(Throwable failure) {
        signal(failure);
    }

    private void signal(@Nullable Throwable failure) {
        hasSignalled = true;
        if (Thread.currentThread().equals(starter)) {
            starter = null;
            immediateFailure = failure;
        } else {
            records.user().runOnContext(later -> end(failure));
        }
    }

    /** Work that has been waiting for one send for a tenth of its time fails as that send would in an outage. */
    private void timedOut(Duration limit) {
        if (isCancellable()) {
            cancellation = RecordWork.timedOut(limit);
            long blockedNanos = blockingCaller == null ? 0 : blockingCaller.sendWaitNanos();
            if (Math.max(blockedNanos, records.bridge().cancel(this::stopWork)) > limit.toNanos() / 10) {
                cancellation = new SendTimeoutException(
                        "the work was still waiting for a send after " + limit.toMillis() + " ms", null);
            }
            awaitReturn(0);
        }
    }

    /** Cancels the work, which then ends with this cause. Work that has its result already keeps it. */
    void cancel(Throwable cause) {
        if (isCancellable()) {
            cancellation = cause;
            stopWork();
            awaitReturn(0);
        }
    }

    private boolean isCancellable() {
        return cancellation == null && !hasSignalled;
    }

    /** Returns true until the work has a result, or has returned after its cancellation. */
    boolean isRunning() {
        return !hasEnded && !hasSignalled;
    }

    private void stopWork() {
        Cancellable running = isDecoded ? subscription : decoding;
        if (running != null) {
            running.cancel();
        }
        interrupt();
    }

    private void awaitReturn(int polls) {
        if (hasEnded || isDecoded && !isSubscribed) {
            return; // blocking work signals its return
        }
        boolean isQueued = isSubscribed && subscription == null && polls < MAX_QUEUED_POLLS;
        Thread thread = worker;
        if (isQueued || thread != null && records.threads().isRunning(thread, this)) {
            records.after(POLL, () -> awaitReturn(polls + 1));
        } else {
            end(null);
        }
    }

    private void end(@Nullable Throwable result) {
        if (hasEnded) {
            return;
        }
        hasEnded = true;
        // Interrupted work may return normally without having finished.
        Throwable failure = cancellation == null ? result : cancellation;
        if (blockingCaller != null && cancellation instanceof SendTimeoutException) {
            // The next attempt sends it again. An earlier cancellation would strand a thread that ignores interrupts.
            blockingCaller.cancelSend();
        }
        if (timer >= 0) {
            records.user().owner().cancelTimer(timer);
        }
        Thread thread = worker;
        if (thread != null) {
            records.threads().forget(thread, this);
        }
        if (span != null) {
            span.ended(failure);
        }
        onEnd.accept(failure);
    }
}
