// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.tail;

import io.tailrace.cluster.bus.LogCursor;
import io.tailrace.cluster.bus.LogEnd;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.gateway.batch.Excerpt;
import io.tailrace.gateway.chunk.Credit;
import io.tailrace.gateway.chunk.SharedDecoder;
import io.tailrace.gateway.chunk.SharedDecoder.Pass;
import io.tailrace.gateway.decoding.RegistryLag;
import io.tailrace.gateway.log.KeyedExcerpt;
import io.tailrace.gateway.log.KeyedResult;
import io.tailrace.gateway.log.LogReads;
import io.tailrace.gateway.log.ReadBudget;
import io.tailrace.gateway.position.PartitionState;
import io.tailrace.gateway.position.Position;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Reads the end of a partition once for the whole node: one long poll, one decompression and one encoding. The bytes go
 * to the {@link Tail} of each event loop with subscribers there. Tables get the same reads through a {@link TopicTap}.
 *
 * <pre>
 *   round ──► waiting read ──► pass ──► served by each tail that it concerns ──► round …
 * </pre>
 *
 * <p>Each read is decoded in one pass, for the views of the {@link FollowedTopic}. The next read begins when all tails
 * have delivered this one. Until then a large read is charged to the memory plan. If it finds no room, it is dropped, and
 * repeated when there is some.
 *
 * <p>A reader keeps no records. It retries while the partition is unavailable, so that a change of leader costs its
 * subscribers nothing. If the log rejects its position, or it cannot decode a read, it ends together with its tails.
 * Their members then read on their own and get the error.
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

    /** A smaller read is not charged, so that a steady stream takes no lock. */
    private static final int CHARGED_BYTES = 16 * 1024;

    private static final Credit.Grant CHUNK = new Credit.Grant(Credit.READ_RECORDS, Credit.READ_BYTES);

    private final TailHome home;
    private final ReadBudget budget;
    private final PartitionKey partition;
    private final FollowedTopic topic;
    private final Predicate<Uuid> exists;

    /**
     * The event loops' tails that receive this reader's records. This field and the following ones, up to
     * {@link #closed}, are guarded by this object's lock.
     */
    private final List<Tail> tails = new ArrayList<>();

    private final List<TopicTap.Listener> taps = new ArrayList<>();
    private @Nullable Position position;

    private boolean closed;

    /**
     * The next read starts when this count reaches 0. It counts the event loops that are still delivering the previous
     * read, plus one until the minimum time between reads has passed.
     */
    private final AtomicInteger unserved = new AtomicInteger();

    /** It is moved to {@link #position} before each read. Only the reader's event loop uses it. */
    private final LogCursor cursor = new LogCursor(0, LogCursor.NO_EPOCH);

    /** The memory of the current read, if that is charged. Only the reader's event loop uses it. */
    private ReadBudget.@Nullable Hold hold;

    /** Whether a read is waiting for records. Only the reader's event loop uses it. */
    private boolean reading;

    /** The number of failed reads since the reader was last at the end of the log. Only its event loop uses it. */
    private int failures;

    /** The end of the log as of the last read, or null if that has failed. Only the reader's event loop uses it. */
    private @Nullable LogEnd visibleEnd;

    TailReader(TailHome home, ReadBudget budget, FollowedTopic topic, PartitionKey partition, Predicate<Uuid> exists) {
        this.home = home;
        this.budget = budget;
        this.topic = topic;
        this.partition = partition;
        this.exists = exists;
    }

    /**
     * Registers an event loop's tail, and moves it to where the next read begins. Returns false if the reader has closed.
     *
     * @param at where reading begins, if this is the first tail
     */
    synchronized boolean attach(Tail tail, Position at) {
        if (closed) {
            return false;
        }
        tail.moveTo(startAt(at));
        tails.add(tail);
        return true;
    }

    /** Returns where the listener's first read begins, or null if the reader has closed. */
    synchronized @Nullable Position attach(TopicTap.Listener tap, Position at) {
        if (closed) {
            return null;
        }
        taps.add(tap);
        learnEpoch(at);
        return startAt(at);
    }

    private Position startAt(Position at) {
        Position next = position == null ? at : position;
        if (position == null) {
            position = at;
            home.execute(this::read);
        }
        return next;
    }

    /** Takes a subscriber's leader epoch if the reader has none, so that it notices a truncation on that one's behalf. */
    synchronized void learnEpoch(Position at) {
        if (Position.at(at.offset()).equals(position)) {
            position = at;
        }
    }

    synchronized void detach(Tail tail) {
        tails.remove(tail);
        closeIfUnused();
    }

    synchronized void detach(TopicTap.Listener tap) {
        if (taps.remove(tap)) {
            closeIfUnused();
        }
    }

    private void closeIfUnused() {
        if (tails.isEmpty() && taps.isEmpty() && !closed) {
            closed = true;
            topic.readers().remove(partition);
            home.execute(this::release);
        }
    }

    /**
     * Ends the long-polling read early, with an empty result. A failure is ignored: if the shard is unreachable, the
     * read has ended anyway.
     */
    private void release() {
        if (reading) {
            home.logs().ask(partition, cursor.release()).onFailure(gone -> {});
        }
    }

    private synchronized void handOut(Pass pass, FollowedTopic.Version version, Supplier<KeyedExcerpt> read) {
        position = pass.next();
        unserved.set(1);
        for (Tail tail : tails) {
            if (!tail.skip(pass, version)) {
                unserved.incrementAndGet();
                tail.execute(() -> tail.serve(pass, version));
            }
        }
        if (!taps.isEmpty()) {
            KeyedExcerpt shared = read.get();
            for (TopicTap.Listener tap : List.copyOf(taps)) {
                if (!tap.offer(shared)) {
                    detach(tap);
                    tap.onDetached();
                }
            }
        }
    }

    private synchronized void report(PartitionState state) {
        tails.forEach(tail -> tail.execute(() -> tail.report(state)));
    }

    /** Returns the position of the next read, or null if the reader is closed. */
    private synchronized @Nullable Position place() {
        return closed ? null : position;
    }

    private void read() {
        read(null);
    }

    /** @param reserved the memory for records that are known to exist, or null */
    private void read(ReadBudget.@Nullable Hold reserved) {
        releaseMemory();
        hold = reserved;
        Position at = place();
        if (at == null) {
            releaseMemory();
            return;
        }
        if (failures > 0 && visibleEnd != null && visibleEnd.isReachedAt(at.offset())) {
            failures = 0;
            report(PartitionState.LIVE);
        }
        // A waiting read would not tell that the partition is back.
        boolean probes = failures > 0 && (visibleEnd == null || visibleEnd.offset() <= at.offset());
        reading = true;
        cursor.moveTo(at.offset(), at.leaderEpoch());
        Read read = cursor.read(
                partition, probes || reserved != null ? 0 : home.later().nowMs() + WAIT_MS, READ_BYTES);
        home.logs().readKeys(partition, read.anyReplica(), topic).onComplete(found -> found(at, found), this::failed);
    }

    private void failed(Throwable failure) {
        reading = false;
        if (failures == 0) {
            LogReads.logFailure(partition, failure);
        }
        retry(cursor.onFailure());
    }

    private void releaseMemory() {
        if (hold != null) {
            hold.release();
            hold = null;
        }
    }

    /** The first failure is not reported, because it usually means only that the leader has changed. */
    private void retry(LogCursor.RetryAfter refusal) {
        releaseMemory();
        visibleEnd = null;
        if (!exists.test(partition.topicId())) {
            end();
        } else if (failures++ == 0) {
            home.inNextRound(this::read);
        } else {
            report(PartitionState.OFFLINE);
            home.later().after(TimeUnit.MILLISECONDS.toNanos(refusal.delayMs()), this::read);
        }
    }

    private void found(Position at, KeyedResult found) {
        reading = false;
        switch (cursor.onResult(found.result())) {
            case LogCursor.Records it -> onRecords(at, it, found);
            case LogCursor.AtEnd it -> onNoRecords(at);
            case LogCursor.Gap it -> onNoRecords(at); // The next record moves the subscribers past the gap.
            case LogCursor.Trimmed it -> end();
            case LogCursor.Diverged it -> end();
            case LogCursor.RetryAfter it -> {
                if (it.error() == Errors.CORRUPT_MESSAGE) {
                    end();
                } else {
                    retry(it);
                }
            }
        }
    }

    private void onNoRecords(Position at) {
        visibleEnd = new LogEnd.Exact(at.offset());
        home.inNextRound(this::read);
    }

    private void onRecords(Position at, LogCursor.Records records, KeyedResult found) {
        int bytes = records.stored().sizeBytes();
        if (place() == null) {
            records.stored().release();
            releaseMemory();
        } else if (!tryCharge(bytes)) {
            records.stored().release();
            releaseMemory();
            budget.whenRoom(
                    home.logs().leaderOf(partition),
                    Math.max(bytes, READ_BYTES),
                    room -> home.execute(() -> read(room)));
        } else {
            visibleEnd = records.log().end();
            FollowedTopic.Version version = topic.versionOf(found);
            Supplier<ByteBuffer> copy = LogReads.copyOnce(records.stored());
            Supplier<KeyedExcerpt> read = () -> found.excerpt(at, copy.get());
            decode(at, records, copy).onComplete(pass -> unpacked(at, pass, version, read), failure -> {
                LogReads.logFailure(partition, failure);
                end();
            });
        }
    }

    private boolean tryCharge(int bytes) {
        if (hold != null) {
            return hold.tryResize(bytes);
        }
        hold = bytes < CHARGED_BYTES ? null : budget.tryHold(bytes);
        return bytes < CHARGED_BYTES || hold != null;
    }

    private Future<Pass> decode(Position at, LogCursor.Records records, Supplier<ByteBuffer> copy) {
        List<Read.AbortedTransaction> aborted = records.aborted();
        if (!topic.hasViews()) {
            Supplier<Pass> skip =
                    () -> new Pass(new Excerpt(at, aborted, copy.get()).end(), Map.of(), Map.of(), Map.of());
            return TailHome.isSmall(records.stored())
                    ? TailHome.inline(skip)
                    : home.unpack(skip, records.stored().sizeBytes());
        }
        Supplier<SharedDecoder> decoder = () -> new SharedDecoder(partition, topic.interests(), at, CHUNK, aborted);
        try {
            Pass pass = TailHome.isSmall(records.stored()) ? decoder.get().decodeIfCheap(copy.get()) : null;
            if (pass != null) {
                return Future.succeededFuture(pass);
            }
        } catch (RuntimeException damaged) {
            return Future.failedFuture(damaged);
        }
        return RegistryLag.retrying(() -> home.unpack(
                () -> decoder.get().decode(copy.get()), records.stored().sizeBytes()));
    }

    private void unpacked(Position at, Pass pass, FollowedTopic.Version version, Supplier<KeyedExcerpt> read) {
        if (pass.next().offset() <= at.offset()) {
            // The read has made no progress. Close, so that the subscribers fall back to their own reads, which back
            // off.
            end();
            return;
        }
        handOut(pass, version, read);
        home.inNextRound(this::served);
    }

    /**
     * Counts down to the next read. It is called, on any event loop, each time that one has delivered the previous
     * read, and once when the minimum time between reads has passed.
     */
    void served() {
        if (unserved.decrementAndGet() == 0) {
            home.execute(this::read);
        }
    }

    /** Closes the reader, so that all its subscribers on all event loops continue with their own reads. */
    private void end() {
        releaseMemory();
        List<Tail> all;
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
            all = List.copyOf(tails);
            tails.clear();
            taps.forEach(TopicTap.Listener::onDetached);
            taps.clear();
        }
        topic.readers().remove(partition);
        boolean isDeleted = !exists.test(partition.topicId());
        all.forEach(tail -> tail.execute(() -> tail.end(isDeleted)));
    }
}
