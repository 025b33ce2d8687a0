// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.log;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.bus.ReadGate;
import io.tailrace.cluster.bus.ReleaseRead;
import io.tailrace.gateway.decoding.RegistryLag;
import io.tailrace.gateway.session.Credit;
import io.tailrace.gateway.session.Position;
import io.tailrace.gateway.session.SubscriptionMachine;
import io.tailrace.gateway.wire.Interests;
import io.tailrace.gateway.wire.SharedDecoder.Pass;
import io.tailrace.gateway.wire.View;
import io.tailrace.protocol.time.SteadyClock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Reads the end of a partition once for the whole node: one long poll, one decompression and one encoding. The bytes go
 * to the {@link Tail} of each event loop with subscribers there.
 *
 * <pre>
 *   round ──► waiting read ──► pass (on a worker) ──► served by each tail ──► round …
 * </pre>
 *
 * <p>Each read is decoded in one pass, for the filters and encodings ({@link View}s) that existed when the pass began.
 * A view that is added later waits for the next pass; see {@link #add}. That pass begins when all tails have delivered
 * this one.
 *
 * <p>A reader keeps no records. If it fails or makes no progress, it ends together with its tails. Their members then
 * read on their own and get the error.
 *
 * <p>It reads and publishes on the event loop that created it. A lock guards the list of tails, because they run on
 * other loops.
 */
final class TailReader {

    /**
     * The maximum size of one read at the end of a partition. The first batch is always read whole, even if it is
     * larger.
     */
    private static final int READ_BYTES = 256 * 1024;

    private static final long WAIT_MS = 30_000;

    private static final Credit.Grant CHUNK =
            new Credit.Grant(SubscriptionMachine.READ_RECORDS, SubscriptionMachine.READ_BYTES);

    private final TailHome home;
    private final PartitionKey partition;
    private final Runnable onClose;
    private final Interests interests = new Interests();

    /**
     * The event loops' tails that receive this reader's records. This field and the following ones, up to
     * {@link #closed}, are guarded by this object's lock.
     */
    private final List<Tail> tails = new ArrayList<>();

    private @Nullable Position position;

    /**
     * The sequence number of the newest read whose decoding has begun, or 0 if there is none. Reads are numbered from
     * 1.
     */
    private long begun;

    /** The sequence number of the newest read whose decoded records were handed to the event loops for delivery. */
    private long handedOut;

    /** True from when the decoding of a read begins until all event loops have delivered it. */
    private boolean passing;

    private boolean closed;

    /**
     * The next read starts when this count reaches 0. It counts the event loops that are still delivering the previous
     * read, plus one until the minimum time between reads has passed.
     */
    private final AtomicInteger unserved = new AtomicInteger();

    /** The handle with which the current long-polling read can be ended early. Only the reader's event loop uses it. */
    private ReadGate gate = new ReadGate(1);

    /** Whether a read is waiting for records. Only the reader's event loop uses it. */
    private boolean reading;

    TailReader(TailHome home, PartitionKey partition, Runnable onClose) {
        this.home = home;
        this.partition = partition;
        this.onClose = onClose;
    }

    /** The result of attaching a tail. */
    sealed interface Attached {

        /**
         * The tail is attached, and receives every shared read from now on.
         *
         * @param position where the next read begins
         * @param skippedPass the sequence number of the last read that the tail does not receive
         */
        record At(Position position, long skippedPass) implements Attached {}

        /** The tail was not attached, because the reader has already passed the requested position. */
        record Past() implements Attached {}

        /** The tail was not attached, because the reader has closed. */
        record Closed() implements Attached {}
    }

    /**
     * Registers an event loop's tail to receive this reader's records. The first tail determines where reading begins.
     *
     * @param at the position of the tail's first subscriber
     */
    synchronized Attached attach(Tail tail, Position at) {
        if (closed) {
            return new Attached.Closed();
        }
        Position here = position;
        if (here == null) {
            here = at;
            position = at;
            home.execute(this::read);
        } else if (at.offset() < here.offset()) {
            return new Attached.Past();
        }
        tails.add(tail);
        return new Attached.At(here, handedOut);
    }

    /** Unregisters an event loop's tail. The reader closes when the last one is gone. */
    void detach(Tail tail) {
        boolean last;
        synchronized (this) {
            tails.remove(tail);
            last = tails.isEmpty() && !closed;
            closed |= last;
        }
        if (last) {
            onClose.run();
            home.execute(this::release);
        }
    }

    /**
     * Ends the long-polling read early, with an empty result. A failure is ignored: if the shard is unreachable, the
     * read has ended anyway.
     */
    private void release() {
        if (reading) {
            home.logs().ask(partition, new ReleaseRead(gate)).onFailure(gone -> {});
        }
    }

    /**
     * Registers a filter and encoding for which new records must be decoded. If a read is already being decoded or
     * delivered without it, returns that read's sequence number, and otherwise 0.
     */
    synchronized long add(View view) {
        interests.add(view);
        return passing ? begun : 0;
    }

    synchronized void remove(View view) {
        interests.remove(view);
    }

    /**
     * Records that the decoding of a read begins. Returns the read's start position, or null if the reader is closed.
     */
    private synchronized @Nullable Position begin() {
        if (closed) {
            return null;
        }
        begun++;
        passing = true;
        return position;
    }

    /** The sequence number of a decoded read, and the tails that receive it. */
    private record Telling(List<Tail> tails, long number) {}

    private synchronized Telling tell(Pass pass) {
        position = pass.next();
        handedOut = begun;
        unserved.set(tails.size() + 1);
        return new Telling(List.copyOf(tails), begun);
    }

    private synchronized void over() {
        passing = false;
    }

    /** Returns the position of the next read, or null if the reader is closed. */
    private synchronized @Nullable Position place() {
        return closed ? null : position;
    }

    private void read() {
        Position at = place();
        if (at == null) {
            return;
        }
        gate = new ReadGate(1);
        reading = true;
        LogReads.askNearby(home.logs(), partition, at, gate, SteadyClock.nowMs() + WAIT_MS, READ_BYTES)
                .onSuccess(this::found)
                .onFailure(this::failed);
    }

    private void failed(Throwable failure) {
        reading = false;
        LogReads.unavailable(partition, failure);
        end();
    }

    /**
     * Handles the result of a read. An error or a diverged log closes this reader: each subscriber then reads on its
     * own, and handles the problem for its own position.
     */
    private void found(Read.Result result) {
        reading = false;
        boolean bad = result.error() != Errors.NONE || result.diverging() != null;
        Position at = bad || result.records().isEmpty() ? null : begin();
        if (at != null) {
            Supplier<Pass> work = LogReads.decodingForAll(partition, at, CHUNK, interests, result);
            int sizeBytes = result.records().sizeBytes();
            RegistryLag.retrying(() -> home.unpack(work, sizeBytes))
                    .onSuccess(pass -> unpacked(at, pass))
                    .onFailure(this::failed);
            return;
        }
        result.records().release();
        if (bad) {
            end();
        } else {
            home.inNextRound(this::read);
        }
    }

    private void unpacked(Position at, Pass pass) {
        if (pass.next().offset() <= at.offset()) {
            // The read has made no progress. Close, so that the subscribers fall back to their own reads, which back
            // off.
            end();
            return;
        }
        Telling telling = tell(pass);
        telling.tails.forEach(tail -> tail.execute(() -> tail.serve(pass, telling.number)));
        home.inNextRound(this::served);
    }

    /**
     * Counts down to the next read. It is called, on any event loop, each time that one has delivered the previous
     * read, and once when the minimum time between reads has passed.
     */
    void served() {
        if (unserved.decrementAndGet() == 0) {
            over();
            home.execute(this::read);
        }
    }

    /** Closes the reader, so that all its subscribers on all event loops continue with their own reads. */
    private void end() {
        List<Tail> all;
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
            passing = false;
            all = List.copyOf(tails);
            tails.clear();
        }
        onClose.run();
        all.forEach(tail -> tail.execute(tail::end));
    }
}
