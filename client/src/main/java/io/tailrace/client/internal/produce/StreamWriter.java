// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.produce;

import io.tailrace.client.internal.net.Lifecycle;
import io.tailrace.client.internal.net.Operation;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Flow;
import java.util.function.Function;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Writes a stream of records with back-pressure. It requests more while its inbox is small, and empties the inbox while the
 * writer has room. Its state is confined to the client's context; the source may signal from any thread.
 */
public final class StreamWriter<T> implements Flow.Subscriber<T>, Outgoing.Receipt, Lifecycle.Part {

    /** The number of records in a request. Two requests are open, so that the source need not pause. */
    private static final int PORTION = 50;

    /** The size of the inbox above which the source must wait. It may still emit the open requests. */
    private static final long MAX_INBOX_BYTES = 1 << 20;

    private final Context own;
    private final Operation operation;
    private final SendWindow window;
    private final Writer writer;
    private final Function<T, Outgoing> encoder;
    private final Promise<Long> end = Promise.promise();
    private final Inbox arrived;
    private final long maxInboxBytes;
    private volatile Flow.@Nullable Subscription subscription;

    /** The records that the source has emitted, and their size. Only {@link #onNext} uses these two. */
    private long emitted;

    private long emittedBytes;

    /** The size of the records that have left the inbox. */
    private volatile long takenBytes;

    /** The number of records to request when the inbox is empty. */
    private int deferred = 2 * PORTION;

    private long inFlight;
    private long written;
    private boolean isComplete;
    private boolean waitsForRoom;
    private volatile boolean isCancelled;

    public StreamWriter(Context own, Operation operation, Writer writer, Function<T, Outgoing> encoder) {
        this.own = own;
        this.operation = operation;
        this.window = new SendWindow(writer.timeoutMs(), SteadyClock.nowMs());
        this.writer = writer;
        this.encoder = encoder;
        this.arrived = writer.newInbox(own, this::write);
        this.maxInboxBytes = Math.min(MAX_INBOX_BYTES, writer.maxPendingBytes() / 4);
    }

    /**
     * Returns a future of the number of written records. It fails with the first failed record, or when the source
     * fails.
     */
    public Future<Long> end() {
        return end.future();
    }

    /** Ends the stream, and withdraws the records that are not sent yet. */
    public void cancel() {
        isCancelled = true;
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
        emittedBytes += encoded.sizeBytes;
        if (++emitted % PORTION != 0) {
            return;
        }
        if (emittedBytes - takenBytes < maxInboxBytes) {
            request(PORTION); // without a detour over the client's context, which would wake two threads
        } else {
            own.runOnContext(go -> {
                deferred += PORTION;
                write();
            });
        }
    }

    private void request(int records) {
        Flow.Subscription from = Objects.requireNonNull(subscription);
        operation.caller().runOnContext(ask -> from.request(records));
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

    @SuppressWarnings("NonAtomicVolatileUpdate") // only the client's context writes takenBytes
    private void write() {
        if (end.future().isComplete() || subscription == null || waitsForRoom) {
            return;
        }
        arrived.rearm();
        window.advance(SteadyClock.nowMs());
        long bytes = 0;
        Outgoing next = arrived.peek();
        for (; next != null && window.isOpen() && writer.hasRoomFor(next); next = arrived.peek()) {
            arrived.poll();
            bytes += next.sizeBytes;
            if (inFlight++ == 0) {
                operation.setWaiting(true);
            }
            window.added(next.sizeBytes);
            writer.write(next);
        }
        takenBytes += bytes;
        if (next != null && !waitsForRoom) {
            waitsForRoom = true;
            writer.whenThereIsRoom(() -> {
                waitsForRoom = false;
                write();
            });
            if (inFlight == 0 && operation.waitNanos() == 0) {
                operation.setWaiting(true);
            }
            if (!window.isOpen()) {
                writer.endLinger();
            }
        }
        if (isComplete && arrived.isEmpty()) {
            if (inFlight == 0) {
                end.tryComplete(written);
            } else {
                writer.endLinger();
            }
        } else if (next == null && deferred > 0) {
            request(deferred);
            deferred = 0;
        }
    }

    @Override
    public void written(RecordMetadata where) {
        inFlight--;
        written++;
        operation.setWaiting(inFlight > 0);
        if (inFlight == 0) {
            write();
        }
    }

    @Override
    public void sent() {
        operation.sent();
    }

    @Override
    public void released(int sizeBytes) {
        window.confirmed(sizeBytes);
    }

    @Override
    public boolean isCancelled() {
        return isCancelled;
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
        if (!isCancelled) {
            operation.setWaiting(false);
        }
        Flow.Subscription from = subscription;
        if (end.tryFail(cause) && from != null) {
            from.cancel();
        }
        arrived.clear();
    }
}
