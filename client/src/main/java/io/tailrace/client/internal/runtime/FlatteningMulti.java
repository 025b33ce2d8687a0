// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.runtime;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.helpers.Subscriptions;
import io.smallrye.mutiny.operators.AbstractMulti;
import io.smallrye.mutiny.subscription.MultiSubscriber;
import java.util.Iterator;
import java.util.concurrent.Flow.Subscription;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Flattens a stream of iterators, and requests the next iterator when the current one is exhausted. It calls {@code
 * next} only on demand, so an iterator can create its items lazily. One operator does all this, because each operator
 * adds cost to every record.
 */
public final class FlatteningMulti<T> extends AbstractMulti<T> {

    private final Multi<Iterator<@Nullable T>> portions;

    /** @param portions the iterators; their null items are dropped */
    public FlatteningMulti(Multi<Iterator<@Nullable T>> portions) {
        this.portions = portions;
    }

    @Override
    public void subscribe(MultiSubscriber<? super T> subscriber) {
        portions.subscribe().withSubscriber(new DrainLoop<>(subscriber));
    }

    /** Serializes emissions: a thread that finds another thread emitting leaves its work to that thread. */
    private static final class DrainLoop<T> implements MultiSubscriber<Iterator<@Nullable T>>, Subscription {

        private final MultiSubscriber<? super T> subscriber;
        private final AtomicLong requested = new AtomicLong();
        private final AtomicInteger wip = new AtomicInteger();

        private volatile @Nullable Subscription portions;

        /** The current iterator; null while waiting for the next one. */
        private volatile @Nullable Iterator<@Nullable T> portion;

        /** True once the upstream has completed or failed. */
        private volatile boolean isDone;

        private volatile boolean isTerminated;
        private volatile @Nullable Throwable failure;

        /** True while an iterator is requested. Only the emitting thread uses it. */
        private boolean isRequested;

        DrainLoop(MultiSubscriber<? super T> subscriber) {
            this.subscriber = subscriber;
        }

        @Override
        public void onSubscribe(Subscription subscription) {
            portions = subscription;
            subscriber.onSubscribe(this);
        }

        @Override
        public void onItem(Iterator<@Nullable T> items) {
            portion = items;
            emit();
        }

        @Override
        public void onFailure(Throwable cause) {
            failure = cause;
            isDone = true;
            emit();
        }

        @Override
        public void onCompletion() {
            isDone = true;
            emit();
        }

        @Override
        public void request(long items) {
            if (items <= 0) {
                cancel();
                subscriber.onFailure(Subscriptions.getInvalidRequestException());
                return;
            }
            Subscriptions.add(requested, items);
            emit();
        }

        @Override
        public void cancel() {
            isTerminated = true;
            Subscription upstream = portions;
            if (upstream != null) {
                upstream.cancel();
            }
        }

        private void emit() {
            int seen = 1;
            if (wip.getAndIncrement() == 0) {
                while (seen != 0) {
                    drain();
                    seen = wip.addAndGet(-seen);
                }
            }
        }

        private void drain() {
            // Read the flag before the iterator, because the last iterator is set before the flag.
            boolean isLast = isDone;
            Iterator<@Nullable T> items = portion;
            if (items != null && emit(items)) {
                portion = null;
                items = null;
                isRequested = false;
            }
            Subscription upstream = portions;
            if (items != null || isTerminated || upstream == null) {
                return;
            }
            if (isLast) {
                end();
            } else if (!isRequested && requested.get() > 0) {
                isRequested = true;
                upstream.request(1);
            }
        }

        /** Emits items up to the demand. Returns true if the iterator is exhausted. */
        private boolean emit(Iterator<@Nullable T> items) {
            long limit = requested.get();
            long given = 0;
            while (!isTerminated && given < limit && items.hasNext()) {
                T item;
                try {
                    item = items.next();
                } catch (RuntimeException unreadable) {
                    cancel();
                    subscriber.onFailure(unreadable);
                    return false;
                }
                if (item != null) {
                    given++;
                    subscriber.onItem(item);
                }
            }
            if (limit != Long.MAX_VALUE) {
                requested.addAndGet(-given);
            }
            return !items.hasNext();
        }

        private void end() {
            isTerminated = true;
            Throwable cause = failure;
            if (cause == null) {
                subscriber.onCompletion();
            } else {
                subscriber.onFailure(cause);
            }
        }
    }
}
