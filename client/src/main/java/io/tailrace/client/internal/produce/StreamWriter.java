// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.produce;

import io.tailrace.client.internal.net.Lifecycle;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Flow;
import java.util.function.Function;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Writes a stream of records with back-pressure. It requests more while the writer has room, and buffers at most {@link
 * #PORTION} records itself. Its state is confined to the client's context; the source may signal from any thread.
 */
public final class StreamWriter<T> implements Flow.Subscriber<T>, Outgoing.Receipt, Lifecycle.Part {

    private static final int PORTION = 100;

    private final Context own;
    private final Context source;
    private final Writer writer;
    private final Function<T, Outgoing> encoder;
    private final Promise<Long> end = Promise.promise();
    private final Inbox arrived;
    private Flow.@Nullable Subscription subscription;

    /** The number of records that are requested and not yet passed to the writer. */
    private int expected;

    private long inFlight;
    private long written;
    private boolean isComplete;
    private boolean waitsForRoom;

    /** @param source the context on which more records are requested */
    public StreamWriter(Context own, Context source, Writer writer, Function<T, Outgoing> encoder) {
        this.own = own;
        this.source = source;
        this.writer = writer;
        this.encoder = encoder;
        this.arrived = writer.newInbox(own, this::write);
    }

    /**
     * Returns a future of the number of written records. It fails with the first failed record, or when the source
     * fails.
     */
    public Future<Long> end() {
        return end.future();
    }

    public void cancel() {
        own.runOnContext(go -> fail(new CancellationException("cancelled")));
    }

    @Override
    public void onSubscribe(Flow.Subscription begun) {
        own.runOnContext(go -> {
            subscription = begun;
            if (end.future().isComplete()) {
                begun.cancel();
                return;
            }
            writer.lifecycle().writesUntil(this, end.future());
            write();
        });
    }

    @Override
    public void onNext(T record) {
        Outgoing encoded;
        try {
            encoded = encoder.apply(record);
        } catch (RuntimeException unserializable) {
            own.runOnContext(go -> fail(unserializable));
            return;
        }
        encoded.setReceipt(this);
        arrived.add(encoded);
    }

    @Override
    public void onError(Throwable failure) {
        own.runOnContext(go -> fail(failure));
    }

    @Override
    public void onComplete() {
        own.runOnContext(go -> {
            isComplete = true;
            write();
        });
    }

    private void write() {
        if (end.future().isComplete() || subscription == null || waitsForRoom) {
            return;
        }
        arrived.rearm();
        Outgoing next = arrived.peek();
        for (; next != null && writer.hasRoomFor(next); next = arrived.peek()) {
            arrived.poll();
            expected--;
            inFlight++;
            writer.write(next);
        }
        if (next != null && !waitsForRoom) {
            waitsForRoom = true;
            writer.whenThereIsRoom(() -> {
                waitsForRoom = false;
                write();
            });
        }
        if (isComplete && arrived.isEmpty()) {
            if (inFlight == 0) {
                end.tryComplete(written);
            } else {
                writer.endLinger();
            }
        } else if (arrived.isEmpty() && expected <= PORTION / 2) {
            int more = PORTION - expected;
            expected = PORTION;
            Flow.Subscription from = subscription;
            source.runOnContext(ask -> from.request(more));
        }
    }

    @Override
    public void written(RecordMetadata where) {
        inFlight--;
        written++;
        if (inFlight == 0) {
            write();
        }
    }

    @Override
    public void failed(Throwable cause) {
        fail(cause);
    }

    /**
     * Completes at once. The source may be endless, so a closing client waits only for the records that were already
     * passed to the writer.
     */
    @Override
    public Future<Void> finish() {
        return Future.succeededFuture();
    }

    @Override
    public Future<Void> stop(Throwable cause) {
        fail(cause);
        return Future.succeededFuture();
    }

    private void fail(Throwable cause) {
        if (end.tryFail(cause) && subscription != null) {
            subscription.cancel();
        }
        arrived.clear();
    }
}
