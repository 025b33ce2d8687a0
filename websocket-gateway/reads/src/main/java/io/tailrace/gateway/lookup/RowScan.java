// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.lookup;

import io.tailrace.cluster.store.StoreReader;
import io.tailrace.gateway.batch.KeyPrefixMap;
import io.tailrace.gateway.batch.SelectedRecords;
import io.tailrace.gateway.columns.ColumnQuery;
import io.tailrace.gateway.columns.ColumnScan;
import io.tailrace.gateway.columns.ColumnSnapshot;
import io.tailrace.gateway.filter.Rank;
import io.tailrace.gateway.filter.Totals;
import io.tailrace.gateway.filter.View;
import io.tailrace.gateway.request.Aggregates;
import io.tailrace.gateway.request.KeyScope;
import io.tailrace.gateway.request.TableQuery;
import io.tailrace.gateway.rows.FilledColumns;
import io.tailrace.gateway.rows.ViewRows;
import io.tailrace.protocol.view.ViewDefinition;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Answers one {@link RowQuery} from a snapshot of a view's store. If that has columns, a {@link ColumnScan} spares it most rows. */
public final class RowScan {

    /** A turn ends after it has examined this many rows, or when its result has this size. The last row may exceed the size. */
    public record Limits(int rows, int resultBytes) {
        public static final Limits DEFAULT = new Limits(2048, 128 << 10);
    }

    private static final int MAX_READ_BYTES = 2 << 20;

    private final StoreReader store;
    private final ViewDefinition definition;
    private final RowQuery query;
    private final Limits limits;
    private final View view;
    private final Aggregates aggregates;
    private final SelectedRecords out = new SelectedRecords();

    /** The lowest of the matching rows so far, by their packed ranks. */
    private final NavigableMap<byte[], Record> first = new TreeMap<>(Rank::compare);

    /** Null unless the turn computes totals. */
    private final @Nullable Totals totals;

    private @Nullable Rank bound;
    private RowQuery.@Nullable After next;
    private long firstBytes;
    private long readBytes;
    private int examined;
    private long count;

    public RowScan(StoreReader store, ViewDefinition definition, RowQuery query, Limits limits) {
        this.store = store;
        this.definition = definition;
        this.query = query;
        this.limits = limits;
        this.view = query.view();
        this.aggregates = query.totals().orElse(Aggregates.NONE);
        this.bound = query.bound().map(it -> new Rank(Utils.toArray(it))).orElse(null);
        // The first rows need not wait for totals if the scan can end before it has seen all rows.
        boolean seesAllRows = query.kind() == RowQuery.Kind.FIRST && !isOrderedByKey();
        boolean hasTotals = query.kind() == RowQuery.Kind.COUNT
                || (seesAllRows && query.totals().isPresent());
        this.totals = hasTotals ? new Totals(aggregates) : null;
    }

    /** Call it once, on a worker. */
    public RowQuery.Result run() {
        List<String> unfilled = FilledColumns.missing(store, definition.columns(), query.columns());
        if (!unfilled.isEmpty()) {
            return RowQuery.Result.ofUnfilled(unfilled);
        }
        if (store instanceof ColumnSnapshot columns && gainsByColumns()) {
            try (ColumnScan scan = ColumnScan.open(columns, askColumns())) {
                if (scan != null) {
                    readChosen(scan);
                    return result();
                }
            } catch (UncheckedIOException damaged) {
                // The columns' keeper has the cause, and builds them again.
                return new RowScan(store, definition, query, limits).runWithoutColumns();
            }
        }
        return runWithoutColumns();
    }

    private RowQuery.Result runWithoutColumns() {
        if (query.kind() == RowQuery.Kind.KEYS) {
            fetch();
        } else {
            scanByKey();
        }
        return result();
    }

    private RowQuery.Result result() {
        first.values().forEach(row -> out.add(row, true));
        return new RowQuery.Result(
                out.bytes(),
                count,
                Optional.ofNullable(bound).map(it -> ByteBuffer.wrap(it.packed())),
                Optional.ofNullable(next),
                Optional.ofNullable(totals).map(Totals::snapshot));
    }

    private void fetch() {
        for (KeyPrefixMap.Entry key : query.ranges()) {
            examine(ViewRows.find(store, Utils.toArray(key.text())));
            if (isOver()) {
                break;
            }
        }
        count = examined;
    }

    /** Returns false if the turn reads only rows that it returns. */
    private boolean gainsByColumns() {
        boolean skipsRows = !view.filter().isAll()
                || query.rankRange().until().isPresent()
                || (query.page().isPresent() && cursorKey().isEmpty());
        return switch (query.kind()) {
            case KEYS -> false;
            case ALL -> skipsRows;
            case FIRST -> skipsRows || !isOrderedByKey();
            case COUNT -> true;
        };
    }

    private ColumnQuery askColumns() {
        ColumnQuery.Wanted wanted =
                switch (query.kind()) {
                    case KEYS, ALL -> ColumnQuery.Wanted.ALL;
                    case FIRST -> ColumnQuery.Wanted.FIRST;
                    case COUNT -> ColumnQuery.Wanted.NONE;
                };
        return new ColumnQuery(
                query.ranges(),
                afterKey(),
                view.filter(),
                wanted,
                query.orderBy(),
                query.rankRange(),
                query.kind() == RowQuery.Kind.FIRST ? bound : null,
                query.limit(),
                totals == null ? null : aggregates,
                limits.rows);
    }

    private void readChosen(ColumnScan scan) {
        byte[] boundKey = scan.boundKey();
        if (boundKey != null) {
            bound = rank(Objects.requireNonNull(ViewRows.find(store, boundKey)));
        }
        byte[] key = scan.nextKey();
        while (key != null && visit(key)) {
            key = scan.nextKey();
        }
        byte[] last = key == null ? scan.lastKey() : key;
        if (key == null && last != null && !isPastBound(last)) {
            next = new RowQuery.After(ByteBuffer.wrap(last), false);
        }
        if (totals != null) {
            long read = totals.count();
            scan.addTo(totals, last);
            count += totals.count() - read;
        }
    }

    private byte @Nullable [] afterKey() {
        return query.after()
                .map(RowQuery.After::key)
                .or(this::cursorKey)
                .map(Utils::toArray)
                .orElse(null);
    }

    /** Without an order, a rank is a key. The first turn of a page then begins at its cursor, and not at the first row. */
    private Optional<ByteBuffer> cursorKey() {
        return query.orderBy().isEmpty() && totals == null ? query.rankRange().after() : Optional.empty();
    }

    private void scanByKey() {
        byte[] last = afterKey();
        for (KeyPrefixMap.Entry range : query.ranges()) {
            byte[] start = Utils.toArray(range.text());
            boolean isWithin = last != null && !range.isWhole() && KeyScope.begins(ByteBuffer.wrap(last), range.text());
            boolean isAhead = last == null || Arrays.compareUnsigned(start, last) > 0;
            if ((isWithin || isAhead)
                    && !(range.isWhole() ? visit(start) : scanPrefix(start, isWithin ? last : null))) {
                return;
            }
        }
    }

    private boolean scanPrefix(byte[] prefix, byte @Nullable [] afterKey) {
        return ViewRows.scan(store, prefix, afterKey, row -> visit(Utils.toArray(row.key()), row));
    }

    private boolean visit(byte[] key) {
        return visit(key, ViewRows.find(store, key));
    }

    private boolean isOrderedByKey() {
        return query.orderBy().isEmpty()
                || (query.orderBy().getFirst().name().equals(TableQuery.Order.KEY)
                        && !query.orderBy().getFirst().isDescending());
    }

    private boolean isPastBound(byte[] key) {
        return isOrderedByKey() && bound != null && Rank.compareKey(bound.packed(), key) < 0;
    }

    /** Returns false if the turn ends here. */
    private boolean visit(byte[] key, @Nullable Record row) {
        if (isPastBound(key)) {
            return false;
        }
        examine(row);
        if (isOver()) {
            next = new RowQuery.After(ByteBuffer.wrap(key), false);
        }
        return next == null;
    }

    private void examine(@Nullable Record row) {
        examined++;
        readBytes += row == null ? 0 : row.sizeInBytes();
        Record parsed = row == null ? null : View.parsed(row);
        if (row == null || parsed == null || !view.shows(parsed)) {
            return;
        }
        if (totals != null) {
            totals.add(Totals.Share.of(aggregates, view, parsed));
        }
        if (query.kind() == RowQuery.Kind.ALL
                && query.page().isPresent()
                && !query.rankRange().contains(rank(parsed))) {
            return;
        }
        count++;
        switch (query.kind()) {
            case KEYS, ALL -> out.add(row, true);
            case FIRST -> keepIfAmongFirst(row, rank(parsed));
            case COUNT -> {}
        }
    }

    private Rank rank(Record row) {
        return new Rank(query.orderBy(), view, Utils.toArray(row.key()), row);
    }

    private void keepIfAmongFirst(Record row, Rank place) {
        byte[] rank = place.packed();
        if ((bound == null || Rank.compare(rank, bound.packed()) < 0)
                && query.rankRange().contains(place)) {
            first.put(rank, row);
            firstBytes += row.sizeInBytes();
            if (first.size() > query.limit()) {
                Map.Entry<byte[], Record> last = first.pollLastEntry();
                firstBytes -= last.getValue().sizeInBytes();
                bound = new Rank(last.getKey());
            }
        }
    }

    private boolean isOver() {
        return examined >= limits.rows
                || readBytes >= MAX_READ_BYTES
                || out.sizeBytes() + firstBytes >= limits.resultBytes
                || (query.kind() == RowQuery.Kind.ALL && count >= query.limit());
    }
}
