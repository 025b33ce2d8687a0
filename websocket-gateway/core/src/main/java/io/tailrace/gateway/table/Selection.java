// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import io.tailrace.gateway.session.Credit;
import io.tailrace.gateway.wire.KeyIndex;
import io.tailrace.gateway.wire.RowsWriter;
import io.tailrace.gateway.wire.View;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** The rows of a table that match one view. It makes the pages for all readers of that view, and has no copy of the rows. */
final class Selection {
    /** A page examines at most this many keys, so that a filter with few matches does not delay other readers. */
    private static final int MAX_KEYS_PER_PAGE = 4096;

    private static final AtomicLong IDS = new AtomicLong();

    final long id = IDS.incrementAndGet();
    final View view;
    final Changes changes;
    final Set<TableReader> readers = new LinkedHashSet<>();

    private final Table table;
    private final long viewHash;

    /** The keys and prefixes that the view may see, in order. No other key is sent, not even as removed. */
    private final NavigableMap<byte[], KeyIndex.Entry> ranges = new TreeMap<>(Arrays::compareUnsigned);

    Selection(Table table, View view, long viewHash, TableMemory memory) {
        this.table = table;
        this.view = view;
        this.viewHash = viewHash;
        this.changes = new Changes(memory);
        KeyRanges.entries(view.filter())
                .forEach(range -> ranges.put(range.text().array(), range));
    }

    Collection<KeyIndex.Entry> ranges() {
        return ranges.values();
    }

    boolean isPartial() {
        return table.isPartial();
    }

    boolean mayMatch(@Nullable Version version) {
        try {
            return version != null && version.matches(id, view);
        } catch (RuntimeException schemaUnknown) {
            return true; // The page repeats the test, and handles the failure.
        }
    }

    /** Returns true if a reader at this cursor has nothing to get. */
    boolean isCurrent(Cursor cursor) {
        return cursor.equals(Cursor.Round.finished(id, changes.last(), table.isPartial()));
    }

    /** Returns the last change that a reader at this cursor does not need. */
    long lastUnneeded(Cursor cursor) {
        return switch (cursor) {
            case Cursor.Snapshot it when it.selection() == id -> it.since();
            case Cursor.Round it when it.selection() == id -> it.since();
            default -> changes.last();
        };
    }

    /** Returns the page that follows a cursor. Throws if it needs a schema that the node lacks. */
    TablePage page(Cursor cursor, Credit.Grant limit) {
        RowsWriter out = new RowsWriter(view, limit);
        if (cursor instanceof Cursor.Round it && it.selection() == id && changes.hasAllAfter(it.since())) {
            return finish(out, false, writeChanges(it, out));
        }
        // A tombstone that a resuming client needs can expire between two pages.
        if (cursor instanceof Cursor.Snapshot it
                && it.selection() == id
                && (it.resumed() == null || table.knowsChangesSince(it.resumed(), viewHash))) {
            return finish(out, false, writeSnapshot(it, out));
        }
        TableToken token = cursor instanceof Cursor.Start it ? it.token() : null;
        boolean resumes = token != null && table.knowsChangesSince(token, viewHash);
        Cursor.Snapshot start = new Cursor.Snapshot(id, changes.beginRound(), null, resumes ? token : null);
        return finish(out, !resumes, writeSnapshot(start, out));
    }

    private TablePage finish(RowsWriter out, boolean resets, Cursor next) {
        return new TablePage(out, resets, next, isCurrent(next) ? table.token(viewHash) : TableToken.NONE);
    }

    private Cursor writeSnapshot(Cursor.Snapshot from, RowsWriter out) {
        byte[] after = from.afterKey() == null ? null : Utils.toArray(from.afterKey());
        TableToken resumed = from.resumed();
        int examined = 0;
        for (Map.Entry<byte[], KeyIndex.Entry> range : ranges.entrySet()) {
            Collection<Version> rest = after == null || Arrays.compareUnsigned(after, range.getKey()) < 0
                    ? table.rows().from(range.getKey(), true)
                    : table.rows().from(after, false);
            for (Version version : rest) {
                if (!RowKeys.contains(range.getValue(), version.key)) {
                    break;
                }
                if (after != null && (out.isFull() || examined++ == MAX_KEYS_PER_PAGE)) {
                    return new Cursor.Snapshot(id, from.since(), ByteBuffer.wrap(after), resumed);
                }
                if (resumed == null ? version.matches(id, view) : isWrittenSince(resumed, version)) {
                    write(version.key, version, out);
                }
                after = version.key;
            }
        }
        return Cursor.Round.finished(id, from.since(), table.isPartial());
    }

    private static boolean isWrittenSince(TableToken token, Version current) {
        for (Version version = current; version != null; version = version.hidden) {
            if (version.offset >= token.position(version.partition).offset()) {
                return true;
            }
        }
        return false;
    }

    private Cursor writeChanges(Cursor.Round from, RowsWriter out) {
        long end = from.isFinished() ? changes.beginRound() : from.end();
        for (Changes.Change change : changes.between(from.at(), end)) {
            if (change.previous() <= from.since()) { // the key's first change in this round
                if (out.isFull()) {
                    return new Cursor.Round(id, from.since(), change.number() - 1, end, table.isPartial());
                }
                byte[] key = Utils.toArray(change.key());
                write(key, table.rows().get(key), out);
            }
        }
        return Cursor.Round.finished(id, end, table.isPartial());
    }

    private void write(byte[] key, @Nullable Version current, RowsWriter out) {
        if (current != null && current.matches(id, view)) {
            out.add(current.partition, current.record());
        } else {
            out.remove(RowKeys.original(key));
        }
    }
}
