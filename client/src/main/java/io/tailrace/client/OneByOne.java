// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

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
final class OneByOne<T> extends AbstractMulti<T> {

    private final Multi<Iterator<@Nullable T>> portions;

    /** @param portions the iterators; their null items are dropped */
    OneByOne(Multi<Iterator<@Nullable T>> portions) {
        this.portions = portions;
    }

    @Override
    public void subscribe(MultiSubscriber<? super T> subscriber) {
        portions.subscribe().withSubscriber(new Handing<>(subscriber));
    }

    /** Serializes emissions: a thread that finds another thread emitting leaves its work to that thread. */
    private static final class Handing<T> implements MultiSubscriber<Iterator<@Nullable T>>, Subscription {

        private final MultiSubscriber<? super T> subscriber;
        private final AtomicLong wanted = new AtomicLong();
        private final AtomicInteger news = new AtomicInteger();

        private volatile @Nullable Subscription portions;

        /** The current iterator; null while waiting for the next one. */
        private volatile @Nullable Iterator<@Nullable T> portion;

        /** True once the upstream has completed or failed. */
        private volatile boolean isThrough;

        private volatile boolean isOver;
        private volatile @Nullable Throwable failure;

        /** True while an iterator is requested. Only the emitting thread uses it. */
        private boolean isAsked;

        Handing(MultiSubscriber<? super T> subscriber) {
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
            handOut();
        }

        @Override
        public void onFailure(Throwable cause) {
            failure = cause;
            isThrough = true;
            handOut();
        }

        @Override
        public void onCompletion() {
            isThrough = true;
            handOut();
        }

        @Override
        public void request(long items) {
            if (items <= 0) {
                cancel();
                subscriber.onFailure(Subscriptions.getInvalidRequestException());
                return;
            }
            Subscriptions.add(wanted, items);
            handOut();
        }

        @Override
        public void cancel() {
            isOver = true;
            Subscription upstream = portions;
            if (upstream != null) {
                upstream.cancel();
            }
        }

        private void handOut() {
            int seen = 1;
            if (news.getAndIncrement() == 0) {
                while (seen != 0) {
                    goOn();
                    seen = news.addAndGet(-seen);
                }
            }
        }

        private void goOn() {
            boolean isLast = isThrough; // read before the portion, because the last portion is set before this flag
            Iterator<@Nullable T> items = portion;
            if (items != null && handOut(items)) {
                portion = null;
                items = null;
                isAsked = false;
            }
            Subscription upstream = portions;
            if (items != null || isOver || upstream == null) {
                return;
            }
            if (isLast) {
                end();
            } else if (!isAsked && wanted.get() > 0) {
                isAsked = true;
                upstream.request(1);
            }
        }

        /** Emits items up to the demand. Returns true if the iterator is exhausted. */
        private boolean handOut(Iterator<@Nullable T> items) {
            long limit = wanted.get();
            long given = 0;
            while (!isOver && given < limit && items.hasNext()) {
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
                wanted.addAndGet(-given);
            }
            return !items.hasNext();
        }

        private void end() {
            isOver = true;
            Throwable cause = failure;
            if (cause == null) {
                subscriber.onCompletion();
            } else {
                subscriber.onFailure(cause);
            }
        }
    }
}
