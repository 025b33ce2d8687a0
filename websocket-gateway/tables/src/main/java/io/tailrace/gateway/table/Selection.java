// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import io.tailrace.gateway.chunk.RowsWriter;
import io.tailrace.gateway.filter.Rank;
import io.tailrace.gateway.filter.View;
import io.tailrace.gateway.lookup.FairQueue;
import io.tailrace.gateway.lookup.RowQuery;
import io.tailrace.gateway.request.TableQuery;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Makes the pages for all readers with one view and query, from their {@link Matches}. It has no copy of the rows. A page whose rows
 * are not at hand waits for its {@link RowSource}, and readers with equal requests share that wait.
 */
final class Selection implements Matches.Listener {
    private static final AtomicLong NUMBERS = new AtomicLong();

    final long id = nextNumber();
    final Selections table;
    final RowSource source;
    final View view;
    final TableQuery query;
    final Matches matches;
    final Summary summary;
    final Set<PageReader> readers = new LinkedHashSet<>(2);
    /** The number of the table's last change that was applied, as the index can find a selection several times. */
    long lastOffered;
    /** The changes that were offered since the {@link Overload} last looked. */
    long recentTests;
    /** False once the table offers no more changes. */
    boolean isIndexed = true;

    private final Changes changes;
    private final Map<PageReader.Request, Set<PageReader>> waiting = new HashMap<>(2);
    /** Has a bit for each field of the order in which a sent row had a value; -1 before the first row. */
    private int presentFields = -1;
    /** The last change before the selection ceased to be partial. A reader stays partial until it has got that change. */
    private long partialUpTo;

    private boolean wasPartial;

    Selection(Selections table, RowSource source, View view, TableQuery query, PageCursors cursors) {
        this.table = table;
        this.source = source;
        this.view = view;
        this.query = query;
        this.matches = new Matches(table, source, view, query, this);
        this.changes = matches.changes;
        this.summary = new Summary(query, matches, cursors);
    }

    /** Returns a number above all earlier ones, for an id or for a ticket of a {@link FairQueue}. */
    static long nextNumber() {
        return NUMBERS.incrementAndGet();
    }

    @Override
    public void wake() {
        readers.forEach(PageReader::wake);
    }

    /** The readers end in a task of their own, because the caller may be walking over the selections. */
    @Override
    public void onFailure(Matches.Failure failure) {
        table.lane.later().execute(() -> List.copyOf(readers).forEach(it -> it.fail(failure.code(), failure.text())));
    }

    Cursor.Status status() {
        // The columns of a view are known, so a misspelt one has caused an error.
        boolean isOrderUnused = source.isOnHeap()
                && Integer.bitCount(presentFields) < query.orderBy().size();
        boolean isPartial = source.isPartial() || matches.isCounting();
        if (isPartial || wasPartial) {
            partialUpTo = changes.last();
        }
        wasPartial = isPartial;
        return new Cursor.Status(
                isPartial,
                matches.total(),
                source.warnings() | Warning.TYPE.when(matches.isMistyped()) | Warning.ORDER.when(isOrderUnused),
                summary.refresh());
    }

    /** Returns the status of a reader that has all changes up to this one. */
    private Cursor.Status statusAt(long change) {
        Cursor.Status status = status();
        return change < partialUpTo ? status.asPartial() : status;
    }

    /** Returns true if a reader at this cursor has nothing to get. */
    private boolean isCurrent(Cursor cursor, Cursor.Status status) {
        return cursor instanceof Cursor.Round it
                && it.selection() == id
                && it.since() == changes.last()
                && it.status().equals(status);
    }

    /** Frees the changes that all readers have. */
    void trimChanges() {
        if (changes.heapBytes() > 0) {
            long last = changes.last();
            for (PageReader reader : readers) {
                last = Math.min(last, reader.lastUnneeded());
            }
            changes.forgetUpTo(last);
        }
    }

    /**
     * Answers a request, unless the reader has nothing to get. The matches must have settled.
     *
     * @return false if the request waits for the source. The reader then gets its page, or is woken
     */
    boolean serve(PageReader reader, PageReader.Request asked) {
        if (asked.cursor() instanceof Cursor.Round at && at.isPartial()) {
            source.refreshStatus();
            // The watch can report a lag that has ended before this thread has noticed it.
            wasPartial |= at.selection() == id && at.since() >= partialUpTo;
        }
        Cursor.Status status = status();
        if (isCurrent(asked.cursor(), status)) {
            return true;
        }
        Set<PageReader> sharers = waiting.isEmpty() ? null : waiting.get(asked);
        if (sharers != null) {
            sharers.add(reader);
            return false;
        }
        boolean needsScan = needsScan(asked.cursor());
        PageCache.Key key = new PageCache.Key(id, changes.last(), status, asked);
        // A store may have newer rows than the table has read, and a new client expects those.
        TablePage page =
                needsScan && !source.isOnHeap() ? null : table.lane.pages().get(key);
        if (page == null && !needsScan) {
            page = table.lane.pages().put(key, writeKeys(asked, false));
        }
        if (page != null) {
            reader.deliver(asked, page);
            return true;
        }
        waiting.computeIfAbsent(asked, first -> new LinkedHashSet<>(2)).add(reader);
        if (needsScan) {
            resumeOrScan(asked, reader.ticket());
        } else {
            source.fetch(
                    () -> neededRows(asked),
                    () -> respond(asked, () -> needsScan(asked.cursor()) ? null : writeKeys(asked, true)));
        }
        return false;
    }

    /** Writes a page from a result of the source, which is valid only now. If the writer returns null, the readers try again. */
    private void respond(PageReader.Request asked, Supplier<@Nullable TablePage> writer) {
        TablePage page = null;
        if (matches.settle()) {
            PageCache.Key key = new PageCache.Key(id, changes.last(), status(), asked);
            page = source.isOnHeap() ? table.lane.pages().put(key, writer.get()) : writer.get();
        }
        for (PageReader reader : Objects.requireNonNull(waiting.remove(asked))) {
            PageReader.Request current = reader.unanswered();
            if (page != null && current != null && asked.equals(current) && readers.contains(reader)) {
                reader.deliver(current, page);
            } else {
                reader.wake();
            }
        }
    }

    /** Returns true unless the window or the changes name the keys of the next page. */
    private boolean needsScan(Cursor cursor) {
        return !query.hasLimit() && round(cursor) == null;
    }

    private Cursor.@Nullable Round round(Cursor cursor) {
        return cursor instanceof Cursor.Round it && it.selection() == id && changes.hasAllAfter(it.since()) ? it : null;
    }

    private Cursor.@Nullable Snapshot snapshot(Cursor cursor) {
        return cursor instanceof Cursor.Snapshot it && it.selection() == id ? it : null;
    }

    /** Rows enter and leave a window without a record of their own, so only a table without a limit resumes from a token. */
    private void resumeOrScan(PageReader.Request asked, long ticket) {
        Cursor.Snapshot from = asked.cursor() instanceof Cursor.Start it && it.token() != null
                ? new Cursor.Snapshot(id, matches.beginSnapshot(), null, it.token())
                : snapshot(asked.cursor());
        if (from == null || from.resumed() == null) {
            scan(asked, ticket, from);
            return;
        }
        source.replay(ticket, from, written -> {
            if (written == null) {
                scan(asked, ticket, null);
            } else {
                respond(asked, () -> {
                    Writer page = new Writer(asked, false);
                    Cursor next = written.offer(page::take);
                    return page.end(null, next == null ? finished(from.since()) : next, true);
                });
            }
        });
    }

    /** Makes the next page of a snapshot without a limit. */
    private void scan(PageReader.Request asked, long ticket, Cursor.@Nullable Snapshot from) {
        RowQuery.After after =
                RowQuery.After.row(from == null ? null : from.afterKey()).orElse(null);
        source.find(
                new RowSource.Scan(RowSource.Kind.ALL, ticket, asked.limit().records(), null, after, false),
                found -> respond(asked, () -> {
                    Matches.Failure failure = source.failure();
                    if (failure != null) {
                        matches.fail(failure);
                        return null;
                    }
                    long since = from == null ? matches.beginSnapshot() : from.since();
                    Writer page = new Writer(asked, from == null);
                    RowQuery.After next = found.visit(page::add).next();
                    return page.end(
                            null,
                            next == null ? finished(since) : new Cursor.Snapshot(id, since, next.key(), null),
                            true);
                }));
    }

    private Cursor.Round finished(long end) {
        return Cursor.Round.finished(id, end, statusAt(end));
    }

    /** Writes a page of the changes or of the window. */
    private @Nullable TablePage writeKeys(PageReader.Request asked, boolean hasFetched) {
        Cursor.Round round = round(asked.cursor());
        Writer page = new Writer(asked, round == null && snapshot(asked.cursor()) == null);
        return page.end(round, offerKeys(asked.cursor(), page::take).get(), hasFetched);
    }

    /**
     * It also names the rows that are at hand, because they may be gone when the others arrive. It runs when the look-up has its turn,
     * and again for each retry, so the matches need not have settled.
     */
    private List<byte[]> neededRows(PageReader.Request asked) {
        List<byte[]> keys = new ArrayList<>();
        if (!needsScan(asked.cursor())) {
            offerKeys(asked.cursor(), key -> keys.size() < asked.limit().records() && keys.add(key));
        }
        keys.removeIf(key -> matches.window != null && matches.window.shown(key) == null);
        return keys;
    }

    /**
     * Offers the keys that follow a cursor until one is refused. Returns a supplier of the cursor after the accepted keys, which may be
     * called only while the matches are settled.
     */
    private Supplier<Cursor> offerKeys(Cursor cursor, Predicate<byte[]> taker) {
        Cursor.Round round = round(cursor);
        return round == null ? offerWindow(snapshot(cursor), taker) : offerChanges(round, taker);
    }

    private Supplier<Cursor> offerChanges(Cursor.Round from, Predicate<byte[]> taker) {
        long end = from.isFinished() ? changes.beginRound() : from.end();
        for (Changes.Change change : changes.between(from.at(), end)) {
            boolean isFirstInRound = change.previous() <= from.since();
            if (isFirstInRound && !taker.test(Utils.toArray(change.key()))) {
                return () -> new Cursor.Round(id, from.since(), change.number() - 1, end, statusAt(from.since()), null);
            }
        }
        return () -> finished(end);
    }

    private Supplier<Cursor> offerWindow(Cursor.@Nullable Snapshot from, Predicate<byte[]> taker) {
        long since = from == null ? matches.beginSnapshot() : from.since();
        ByteBuffer last = from == null ? null : from.afterKey();
        Window window = matches.window;
        if (window != null) {
            for (byte[] key : window.keysAfter(last == null ? null : Utils.toArray(last))) {
                if (window.shown(key) != null) {
                    if (!taker.test(key)) {
                        Cursor next = new Cursor.Snapshot(id, since, last, null);
                        return () -> next;
                    }
                    last = ByteBuffer.wrap(key);
                }
            }
        }
        return () -> finished(since);
    }

    void onSent(Rank rank) {
        presentFields = Math.max(0, presentFields) | rank.presentFields();
    }

    /** Encodes one page. */
    private final class Writer {
        private final RowsWriter out;
        private boolean lacksRow;

        Writer(PageReader.Request asked, boolean resets) {
            out = new RowsWriter(view, asked.limit(), query.isOrdered());
            if (resets) {
                out.reset();
            }
        }

        /** Writes a key's row, or its removal. Returns false instead if the page is full, or the row is not at hand. */
        boolean take(byte[] key) {
            if (out.isFull()) {
                return false;
            }
            Rank shown = matches.window == null ? null : matches.window.shown(key);
            Version row = query.hasLimit() && shown == null ? Version.NONE : source.row(key);
            if (row == null) {
                lacksRow = true;
            } else if (shown == null ? matches.isOnPage(row) : row.hasValue()) {
                write(row, shown);
            } else {
                out.remove(source.original(key));
            }
            return !lacksRow;
        }

        /** Writes a row that a scan has found, and returns true if there is room for another. */
        boolean add(Version row) {
            if (matches.isOnPage(row)) {
                write(row, null);
            }
            return !out.isFull();
        }

        private void write(Version row, @Nullable Rank shown) {
            out.add(row.partition, table.parsed.of(row));
            if (query.isOrdered()) {
                Rank rank = shown == null ? matches.rank(row) : shown;
                onSent(rank);
                out.rank(rank.text());
            }
        }

        /**
         * Returns null if a row is not at hand. After a fetch, the page ends before such a row instead, unless it is the first.
         *
         * @param from null in a snapshot
         */
        @Nullable
        TablePage end(Cursor.@Nullable Round from, Cursor next, boolean hasFetched) {
            if (lacksRow && (!hasFetched || out.count() == 0)) {
                return null;
            }
            if (!(next instanceof Cursor.Round round)) {
                return new TablePage(out, next, TableToken.NONE);
            }
            Cursor.Status status = round.status();
            if (status.total() != Cursor.Status.NO_TOTAL) {
                out.total(status.total());
            }
            if (from == null || from.status().summary() != status.summary()) {
                summary.write(out);
            }
            if (from == null || from.status().warnings() != status.warnings()) {
                out.warnings(Warning.json(status.warnings()));
            }
            if (!status.isPartial()) {
                matches.explainIfEmpty();
            }
            return query.hasLimit() || !isCurrent(round, status)
                    ? new TablePage(out, round, TableToken.NONE)
                    : source.withToken(out, from, round, changes);
        }
    }
}
