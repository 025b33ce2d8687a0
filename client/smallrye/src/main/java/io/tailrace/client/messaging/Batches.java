// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.messaging;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.subscription.MultiEmitter;
import io.smallrye.mutiny.subscription.MultiSubscriber;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Flow.Subscription;
import org.jspecify.annotations.Nullable;

/** Groups the items of a stream into lists. It requests items only while its subscriber has demand. Its state belongs to one context. */
final class Batches<T> implements MultiSubscriber<T> {

    /** How long a batch waits for more items. This is long enough for all records of one fetch to arrive. */
    private static final long LINGER_MS = 5;

    private final Context context;
    private final int maxSize;
    private final MultiEmitter<? super List<T>> downstream;
    private List<T> batch = new ArrayList<>();
    private @Nullable Subscription upstream;

    private long outstanding;
    private long timer = -1;

    private Batches(Context context, int maxSize, MultiEmitter<? super List<T>> downstream) {
        this.context = context;
        this.maxSize = maxSize;
        this.downstream = downstream;
    }

    static <T> Multi<List<T>> of(Multi<T> items, int maxSize, Vertx vertx) {
        return Multi.createFrom().emitter(emitter -> items.subscribe()
                .withSubscriber(new Batches<T>(vertx.getOrCreateContext(), maxSize, emitter)));
    }

    @Override
    public void onSubscribe(Subscription subscription) {
        downstream.onTermination(subscription::cancel);
        context.runOnContext(start -> {
            upstream = subscription;
            downstream.onRequest(count -> context.runOnContext(demand -> advance()));
            advance();
        });
    }

    @Override
    public void onItem(T item) {
        context.runOnContext(arrived -> {
            outstanding--;
            batch.add(item);
            advance();
        });
    }

    private void advance() {
        if (upstream == null || downstream.requested() == 0) {
            return;
        }
        if (batch.size() == maxSize) {
            emit();
            return;
        }
        if (!batch.isEmpty() && timer < 0) {
            timer = context.owner().setTimer(LINGER_MS, due -> emit());
        }
        long missing = maxSize - batch.size() - outstanding;
        if (missing > 0) {
            outstanding += missing;
            upstream.request(missing);
        }
    }

    private void emit() {
        context.owner().cancelTimer(timer);
        timer = -1;
        List<T> full = batch;
        batch = new ArrayList<>();
        downstream.emit(full);
        advance();
    }

    /**
     * Forwards the failure and drops the incomplete batch. Its records are not acknowledged, so the group delivers them
     * again.
     */
    @Override
    public void onFailure(Throwable failure) {
        context.runOnContext(ended -> downstream.fail(failure));
    }

    @Override
    public void onCompletion() {
        context.runOnContext(ended -> {
            if (!batch.isEmpty()) {
                emit();
            }
            downstream.complete();
        });
    }
}
