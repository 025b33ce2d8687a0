// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import io.tailrace.gateway.batch.SelectedRecords;
import io.tailrace.gateway.filter.Totals;
import io.tailrace.gateway.log.Later;
import io.tailrace.gateway.lookup.FairQueue;
import io.tailrace.gateway.lookup.KeyHashes;
import io.tailrace.gateway.lookup.LookupCall;
import io.tailrace.gateway.lookup.RowQuery;
import io.tailrace.gateway.lookup.Tenant;
import io.tailrace.gateway.position.Position;
import io.tailrace.gateway.request.Aggregates;
import io.tailrace.gateway.request.Filter;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Runs the look-ups of one {@link ViewTable}, and hands over each result as if it held at the table's position.
 *
 * <p>A store is ahead of the table when it answers. So a result waits until the table has reached its offset. If the table has
 * passed that offset meanwhile, the later changes are applied to the result. A failed look-up is repeated.
 *
 * <p>A store that is <i>stuck</i> behind the table, as on a full disk, has no such result. Its old rows are handed over instead, and the
 * clients that got them are marked. So is a client that is {@linkplain Overload paused}, whose results lack the later changes.
 */
final class ViewLookups {

    private static final Logger LOG = LoggerFactory.getLogger(ViewLookups.class);

    /** A look-up is repeated if more changes than this have overtaken its response. */
    private static final int MAX_CHANGE_BYTES = 256 << 10;

    /** A client is paused when that has happened to one look-up this often, because its rows change faster than the leader responds. */
    private static final int MAX_OVERTAKEN = 3;

    /** A store is stuck if it has stayed at one offset behind the table for this long. */
    private static final long STUCK_MS = 2_000;

    static final RowQuery NO_ROWS = RowQuery.of(RowQuery.Kind.KEYS, List.of(), Filter.ALL, 0, Optional.empty());

    /** The leader of the view's partition. Futures complete on the table's thread. */
    interface Leader {
        Future<LookupCall.FoundRows> find(long minOffset, RowQuery query);

        /** Returns the records of a range without their values. Records of other keys can be among them. */
        Future<LookupCall.Selected> select(Position from, long until, KeyHashes keys, int maxBytes);
    }

    /**
     * A {@link RowQuery.Result} at the table's position. It is valid only until the table applies the next change.
     *
     * @param rows in the order of their keys
     * @param unfilled see {@link RowQuery.Result}
     */
    record Result(
            NavigableMap<byte[], Version> rows,
            long count,
            Optional<ByteBuffer> bound,
            Optional<RowQuery.After> next,
            Totals.@Nullable Snapshot totals,
            List<String> unfilled) {}

    private record Change(
            Version after, boolean matches, Totals.@Nullable Share removed, Totals.@Nullable Share added) {
        long heapBytes() {
            return after.heapBytes()
                    + (removed == null ? 0 : removed.heapBytes())
                    + (added == null ? 0 : added.heapBytes());
        }
    }

    /** A queue with a concurrency limit. Each kind of look-up has its own, so that neither counts nor scans delay the rows of open tables. */
    private static final class Line {
        final FairQueue<Lookup> waiting = new FairQueue<>();
        int free;

        Line(int maxRunning) {
            this.free = maxRunning;
        }
    }

    /** The look-ups of one selection. */
    final class Client {

        private final Tenant tenant;
        private final Map<Lookup, FairQueue.Entry<Lookup>> open = new LinkedHashMap<>(2);
        private boolean hasOldRows;
        private boolean isPaused;
        private boolean isClosed;
        private long pausedSinceMs;

        Client(Tenant tenant) {
            this.tenant = tenant;
        }

        /** Returns true if the client is paused, or a result came from a store that was stuck. Later changes do not make its rows right. */
        boolean hasOldRows() {
            return hasOldRows;
        }

        void pause() {
            if (!isPaused && !isClosed) {
                isPaused = true;
                hasOldRows = true;
                pausedSinceMs = later.nowMs();
                paused.add(this);
            }
        }

        boolean isPaused() {
            return isPaused;
        }

        long pausedMs() {
            return later.nowMs() - pausedSinceMs;
        }

        boolean isIdle() {
            return open.isEmpty();
        }

        /** @param query is called when the look-up begins, so that a waiting one takes little memory */
        void find(RowQuery.Kind kind, long ticket, Supplier<RowQuery> query, Consumer<Result> receiver) {
            Line line =
                    switch (kind) {
                        case KEYS -> keys;
                        case ALL, FIRST -> scans;
                        case COUNT -> counts;
                    };
            enqueue(ticket, new Search(this, line, query, receiver));
        }

        /**
         * Queues a replay of the log, which takes several requests. Only a few replays run at a time.
         *
         * @param task must run its argument when it ends
         */
        void replay(long ticket, Consumer<Runnable> task) {
            enqueue(ticket, new Lookup(this, replays) {
                @Override
                void begin() {
                    task.accept(this::end);
                }
            });
        }

        private void enqueue(long ticket, Lookup lookup) {
            open.put(lookup, lookup.line.waiting.add(tenant, ticket, lookup));
            beginNext(lookup.line);
        }

        /** Reports a change of a row that matched the selection's filter, or does so now. */
        void onChange(Version after, boolean matches, Totals.@Nullable Share removed, Totals.@Nullable Share added) {
            if (!open.isEmpty()) {
                for (Search search : running) {
                    if (equals(search.client)) {
                        search.remember(new Change(after, matches, removed, added));
                    }
                }
            }
        }

        /** No receiver is called after this. */
        void close() {
            isClosed = true;
            paused.remove(this);
            List.copyOf(open.keySet()).reversed().forEach(Lookup::end);
        }
    }

    private abstract class Lookup {
        final Client client;
        final Line line;

        Lookup(Client client, Line line) {
            this.client = client;
            this.line = line;
        }

        abstract void begin();

        void end() {
            FairQueue.Entry<Lookup> entry = client.open.remove(this);
            if (entry != null && !line.waiting.remove(entry)) {
                free();
            }
        }

        void free() {
            line.free++;
            later.execute(() -> beginNext(line));
        }
    }

    private final class Search extends Lookup {
        private final Supplier<RowQuery> source;
        private final Consumer<Result> receiver;
        private final Deque<Change> changes = new ArrayDeque<>(0);
        private long changeBytes;
        private long lastForgotten = -1;
        /** An exact result reflects at least the records before this offset. */
        private long minOffset;

        private int timesOvertaken;
        private boolean isInFlight;
        private @Nullable RowQuery query;
        private LookupCall.@Nullable FoundRows response;

        Search(Client client, Line line, Supplier<RowQuery> source, Consumer<Result> receiver) {
            super(client, line);
            this.source = source;
            this.receiver = receiver;
        }

        @Override
        void begin() {
            running.add(this);
            query = source.get();
            isInFlight = true;
            minOffset = readOffset;
            leader.find(isStoreStuck ? 0 : minOffset, query).onComplete(this::onResponse);
        }

        private void onResponse(AsyncResult<LookupCall.FoundRows> result) {
            isInFlight = false;
            if (!running.contains(this)) {
                free();
            } else if (result.failed()) {
                boolean isExpected = result.cause() instanceof RetriableException || hasWarned;
                LOG.atLevel(isExpected ? Level.DEBUG : Level.WARN)
                        .setCause(result.cause())
                        .log("a look-up in a view failed, and is retried");
                hasWarned |= !isExpected;
                isStoreInDoubt = true;
                retry();
            } else {
                response = result.result();
                memory.viewBytes += response.result().records().remaining();
                deliver();
            }
        }

        private void retry() {
            dropResponse();
            later.after(TimeUnit.MILLISECONDS.toNanos(PartitionFollower.RETRY_MS), () -> {
                if (running.contains(this)) {
                    begin();
                }
            });
        }

        void remember(Change change) {
            changes.add(change);
            charge(change.heapBytes());
            // A response that has arrived keeps the changes that follow it. They are of one step of the table, whose
            // end delivers it.
            while (changeBytes > MAX_CHANGE_BYTES
                    && (response == null || changes.element().after.offset < response.offset())) {
                Change oldest = changes.remove();
                lastForgotten = oldest.after.offset;
                charge(-oldest.heapBytes());
            }
        }

        private void charge(long bytes) {
            changeBytes += bytes;
            memory.viewBytes += bytes;
        }

        void deliver() {
            LookupCall.FoundRows found = response;
            if (found == null) {
                return;
            }
            boolean isOvertaken = found.offset() <= lastForgotten;
            if (isOvertaken && ++timesOvertaken >= MAX_OVERTAKEN) {
                client.pause();
            }
            boolean isTooOld = found.offset() < minOffset || (isOvertaken && !client.isPaused);
            boolean isExact = !isTooOld && found.offset() <= position.offset();
            // A later leader may lack records that the responding one had applied.
            if (found.leaderEpoch() < position.leaderEpoch() || (isTooOld && !isStoreStuck)) {
                retry();
            } else if (isExact || isStoreStuck) {
                client.hasOldRows |= !isExact;
                Result current = update(Objects.requireNonNull(query), found);
                end();
                receiver.accept(current);
            }
        }

        private Result update(RowQuery asked, LookupCall.FoundRows found) {
            RowQuery.Result result = found.result();
            NavigableMap<byte[], Version> rows = new TreeMap<>(Arrays::compareUnsigned);
            SelectedRecords.forEach(result.records(), (record, isOmitted) -> {
                Version row = RowCache.copy(record);
                rows.put(row.key, row);
            });
            Totals totals = totalsOf(asked, result);
            for (Change change : changes) {
                if (change.after.offset < found.offset() || client.isPaused) {
                    continue;
                }
                boolean isExamined = isExamined(change.after.key, asked, result);
                if (totals != null && isExamined) {
                    totals.replace(change.removed, change.added);
                }
                // Windows tolerate extra rows, and their turns need not follow the order of the keys.
                if (asked.kind() == RowQuery.Kind.FIRST || (isExamined && asked.kind() != RowQuery.Kind.COUNT)) {
                    rows.compute(change.after.key, (key, old) -> change.matches ? change.after : null);
                }
            }
            return new Result(
                    rows,
                    result.count(),
                    result.bound(),
                    result.next(),
                    totals == null ? null : totals.snapshot(),
                    result.unfilled());
        }

        private void dropResponse() {
            memory.viewBytes -=
                    response == null ? 0 : response.result().records().remaining();
            response = null;
        }

        @Override
        void end() {
            running.remove(this);
            dropResponse();
            charge(-changeBytes);
            super.end();
        }

        /** A cancelled look-up keeps its slot until its response arrives. Otherwise a client could exceed the limit by closing tables. */
        @Override
        void free() {
            if (!isInFlight) {
                super.free();
            }
        }
    }

    final Leader leader;

    private final Later later;
    private final TableMemory memory;
    private final Line keys = new Line(16);
    private final Line scans = new Line(4);
    private final Line counts = new Line(1);
    private final Line replays = new Line(2);
    private final Set<Search> running = new LinkedHashSet<>();

    /** In the order of their pauses. */
    private final Set<Client> paused = new LinkedHashSet<>();

    private boolean hasWarned;

    /** True from a failed look-up until the store is known to have reached the table. */
    private boolean isStoreInDoubt;

    private boolean isStoreStuck;
    private boolean isProbing;
    private long storeOffset = -1;
    private long storeMovedMs;
    private Position position = Position.at(-1);

    /** The table has already skipped the records before this offset that no selection wanted. */
    private long readOffset = -1;

    ViewLookups(Leader leader, Later later, TableMemory memory) {
        this.leader = leader;
        this.later = later;
        this.memory = memory;
    }

    /** Returns the totals of a result, or null if the leader has computed none. */
    private static @Nullable Totals totalsOf(RowQuery query, RowQuery.Result result) {
        if (result.totals().isEmpty()) {
            return null;
        }
        Totals totals = new Totals(query.totals().orElse(Aggregates.NONE));
        totals.add(result.totals().get());
        return totals;
    }

    /** Returns true if the key is in the range that a turn in the order of the keys covers. */
    private static boolean isExamined(byte[] key, RowQuery query, RowQuery.Result result) {
        Predicate<RowQuery.After> isBeforeKey = it -> Arrays.compareUnsigned(Utils.toArray(it.key()), key) < 0;
        return query.after().stream().allMatch(isBeforeKey)
                && result.next().stream().noneMatch(isBeforeKey);
    }

    private void beginNext(Line line) {
        while (position.offset() >= 0 && line.free > 0 && !line.waiting.isEmpty()) {
            line.free--;
            line.waiting.take().begin();
        }
    }

    /** Asks for the store's offset while that may be behind the table. */
    void tick() {
        // A result that is ahead of the table waits for the store too, if the table has read beyond that result.
        isStoreInDoubt |= readOffset > position.offset() && running.stream().anyMatch(it -> it.response != null);
        if (isStoreInDoubt && !isProbing) {
            isProbing = true;
            long needed = readOffset;
            leader.find(0, NO_ROWS).onComplete(result -> {
                isProbing = false;
                if (result.succeeded()) {
                    onStoreAt(result.result().offset(), needed);
                }
            });
        }
    }

    private void onStoreAt(long offset, long needed) {
        if (offset != storeOffset || offset >= needed) {
            storeOffset = offset < needed ? offset : -1;
            storeMovedMs = later.nowMs();
        }
        isStoreInDoubt = offset < needed;
        isStoreStuck = later.nowMs() - storeMovedMs >= STUCK_MS;
        List.copyOf(running).forEach(Search::deliver);
    }

    /** Returns for how long the first of the paused clients has got no changes, or 0. */
    long longestPauseMs() {
        return paused.isEmpty() ? 0 : paused.iterator().next().pausedMs();
    }

    boolean isStoreStuck() {
        return isStoreStuck;
    }

    Position position() {
        return position;
    }

    long readOffset() {
        return readOffset;
    }

    void onRead(long endOffset) {
        readOffset = endOffset;
    }

    /** Reports that the table has applied all records before this position. No look-up begins before the first call. */
    void onApplied(Position next) {
        position = next;
        readOffset = next.offset();
        List.copyOf(running).forEach(Search::deliver);
        List.of(keys, scans, counts, replays).forEach(this::beginNext);
    }
}
