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
 * The items of portions one by one: as many as are asked for, and the next portion when one is through. Each is taken from its iterator when it is handed out, which may make it then, in a single step, as steps cost
 * something for each record.
 */
final class OneByOne<T> extends AbstractMulti<T> {

    private final Multi<Iterator<@Nullable T>> portions;

    /** @param portions with null for what is to be left out */
    OneByOne(Multi<Iterator<@Nullable T>> portions) {
        this.portions = portions;
    }

    @Override
    public void subscribe(MultiSubscriber<? super T> subscriber) {
        portions.subscribe().withSubscriber(new Handing<>(subscriber));
    }

    /** If another thread is already emitting items, a thread with new ones leaves the work to it. */
    private static final class Handing<T> implements MultiSubscriber<Iterator<@Nullable T>>, Subscription {

        private final MultiSubscriber<? super T> subscriber;
        private final AtomicLong wanted = new AtomicLong();
        private final AtomicInteger news = new AtomicInteger();

        private volatile @Nullable Subscription portions;

        /** What is being handed out; null if the next one is awaited. */
        private volatile @Nullable Iterator<@Nullable T> portion;

        /** No portion comes any more. */
        private volatile boolean isThrough;

        private volatile boolean isOver;
        private volatile @Nullable Throwable failure;

        /** Of the thread that hands out. */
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
            boolean isLast = isThrough; // before the portion, which comes first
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

        /** @return whether the portion is through */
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
