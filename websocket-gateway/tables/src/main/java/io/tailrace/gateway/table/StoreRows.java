// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import io.tailrace.gateway.batch.KeyPrefixMap;
import io.tailrace.gateway.batch.SelectedRecords;
import io.tailrace.gateway.chunk.RowsWriter;
import io.tailrace.gateway.filter.Rank;
import io.tailrace.gateway.filter.RankRange;
import io.tailrace.gateway.filter.Totals;
import io.tailrace.gateway.filter.View;
import io.tailrace.gateway.lookup.KeyHashes;
import io.tailrace.gateway.lookup.LookupCall;
import io.tailrace.gateway.lookup.RowQuery;
import io.tailrace.gateway.lookup.Tenant;
import io.tailrace.gateway.position.Position;
import io.tailrace.gateway.request.ErrorCode;
import io.tailrace.gateway.request.Filter;
import io.tailrace.gateway.request.KeyScope;
import io.tailrace.gateway.request.Partitions;
import io.tailrace.gateway.request.TableQuery;
import io.tailrace.gateway.request.TextSearch;
import io.tailrace.gateway.value.Field;
import io.tailrace.protocol.view.ViewKeys;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Answers one selection from the store of a view, by {@link ViewLookups} at its leader. Rows that have just changed come from the {@link RowCache}. */
final class StoreRows implements RowSource {
    private static final KeyScope ALL_KEYS = KeyScope.of(List.of(), List.of(""));

    /** A selection without its window, and its entries in the indexes. Each reader's subscription pays for the filter. */
    private static final int SELECTION_BYTES = 1_400;

    private static final int RANGE_BYTES = 600;

    /** Beyond this distance, a snapshot of a client's rows is likely to be cheaper than a replay of everyone's records. */
    private static final long MAX_REPLAY_OFFSETS = 50_000;

    private static final int REPLAY_BYTES = 16 << 10;

    /** New readers join a paused selection, so their look-ups could otherwise keep it paused for ever. */
    private static final long MAX_PAUSED_LOAD_MS = 60_000;

    private final ViewTable table;
    private final View view;
    private final TableQuery query;
    private final long viewHash;
    private final List<KeyPrefixMap.Entry> ranges;
    private final ViewLookups.Client lookups;
    /** The result of a fetch, while its receiver runs. */
    private Map<byte[], Version> fetched = Map.of();

    /** The columns that the query names, until the leader has confirmed that all rows have them. They then stay filled. */
    private List<String> unconfirmedColumns;

    /** The further columns that a search covers because it names none. An unfilled one only makes the result partial. */
    private final List<String> searchedColumns;

    private boolean areSearchedColumnsChecked;

    private Matches.@Nullable Failure failure;
    private boolean isClosed;

    StoreRows(ViewTable table, View view, TableQuery query) {
        this.table = table;
        this.view = view;
        this.viewHash = TableToken.hash(table.topicId, Partitions.ALL, view, query);
        Filter keys = view.filter().keys() == null ? view.filter().within(ALL_KEYS) : view.filter();
        this.ranges = keys == null
                ? List.of()
                : KeyPrefixMap.entries(keys).stream()
                        .sorted(Comparator.comparing(it -> Utils.toArray(it.text()), Arrays::compareUnsigned))
                        .toList();
        this.query = query;
        this.lookups = table.lookups.new Client(Tenant.of(ranges));
        this.unconfirmedColumns = namedColumns(view.filter(), query);
        this.searchedColumns = Stream.ofNullable(view.filter().search())
                .flatMap(search -> search.fields().stream())
                .map(field -> field.path().getFirst())
                .filter(column -> !unconfirmedColumns.contains(column) && !unconfirmedColumns.contains("*"))
                .distinct()
                .toList();
        table.memory.viewBytes += heapBytes();
    }

    private static List<String> namedColumns(Filter filter, TableQuery query) {
        TextSearch search = filter.search();
        return Stream.of(
                        filter.allFields().map(Filter.FieldTest::field),
                        search == null || search.hasDefaultFields() ? Stream.<Field>empty() : search.fields().stream(),
                        query.orderBy().stream()
                                .filter(it -> !it.name().equals(TableQuery.Order.KEY)
                                        && !it.name().equals(TableQuery.Order.TIMESTAMP))
                                .map(TableQuery.Order::field),
                        query.aggregates().fields())
                .flatMap(fields -> fields.flatMap(it -> it.path().stream().limit(1)))
                .distinct()
                .toList();
    }

    private long heapBytes() {
        return SELECTION_BYTES + (long) RANGE_BYTES * ranges.size();
    }

    @Override
    public List<KeyPrefixMap.Entry> ranges() {
        return ranges;
    }

    @Override
    public ByteBuffer original(byte[] key) {
        return ByteBuffer.wrap(key);
    }

    @Override
    public boolean isOnHeap() {
        return false;
    }

    @Override
    public boolean test(@Nullable Version row) {
        return row != null && row.hasValue() && view.shows(table.selections.parsed.of(row));
    }

    @Override
    public TypeCheck types() {
        return new TypeCheck(view);
    }

    @Override
    public void find(Scan scan, Consumer<Found> receiver) {
        RowQuery.Kind kind =
                switch (scan.kind()) {
                    case SAMPLE, ALL -> RowQuery.Kind.ALL;
                    case FIRST -> RowQuery.Kind.FIRST;
                    case COUNT -> RowQuery.Kind.COUNT;
                };
        Filter filter = scan.kind() == Kind.SAMPLE ? Filter.ALL : view.filter();
        RankRange page = scan.kind() == Kind.FIRST || scan.kind() == Kind.ALL ? RankRange.of(query) : RankRange.ALL;
        List<String> unchecked = areSearchedColumnsChecked ? List.of() : searchedColumns;
        lookups.find(
                kind,
                scan.ticket(),
                () -> RowQuery.of(kind, ranges, filter, scan.limit(), Optional.ofNullable(scan.after()))
                        .orderedBy(
                                kind == RowQuery.Kind.FIRST || !page.isAll() ? query.orderBy() : List.of(),
                                scan.bound())
                        .with(page, scan.wantsTotals() ? query.aggregates() : null)
                        .needing(Stream.concat(unconfirmedColumns.stream(), unchecked.stream())
                                .toList()),
                result -> {
                    areSearchedColumnsChecked = true;
                    if (result.unfilled().stream().anyMatch(unchecked::contains)) {
                        // The leader has examined no row.
                        table.unfilled.add(result.unfilled());
                        find(scan, receiver);
                        return;
                    }
                    failure = failureOf(result);
                    unconfirmedColumns = failure == null ? List.of() : unconfirmedColumns;
                    if (kind == RowQuery.Kind.FIRST) {
                        cache(result);
                    }
                    receiver.accept(visitor -> visit(result, visitor));
                });
    }

    private static Turn visit(ViewLookups.Result result, Predicate<Version> visitor) {
        Optional<RowQuery.After> next = result.next();
        for (Iterator<Version> rows = result.rows().values().iterator(); rows.hasNext(); ) {
            Version row = rows.next();
            if (!visitor.test(row) && rows.hasNext()) {
                next = RowQuery.After.row(ByteBuffer.wrap(row.key));
                break;
            }
        }
        Rank bound = result.bound().map(it -> new Rank(Utils.toArray(it))).orElse(null);
        return new Turn(result.count(), bound, next.orElse(null), result.totals());
    }

    @Override
    public Matches.@Nullable Failure failure() {
        return failure;
    }

    private static Matches.@Nullable Failure failureOf(ViewLookups.Result result) {
        if (!result.unfilled().isEmpty()) {
            return new Matches.Failure(
                    ErrorCode.UNAVAILABLE,
                    "the column \"" + result.unfilled().getFirst()
                            + "\" was added to the view, and some rows do not have it yet;"
                            + " retry when it is filled (tailrace views describe shows the progress)");
        }
        return null;
    }

    /** Other selections read the cache too, so it gets no old rows. */
    private void cache(ViewLookups.Result result) {
        if (!lookups.hasOldRows()) {
            result.rows().values().forEach(table.rows::put);
        }
    }

    @Override
    public @Nullable Version row(byte[] key) {
        Version row = fetched.isEmpty() ? null : fetched.get(key);
        return row == null ? table.rows.get(key) : row;
    }

    /** Fetches take turns in the order of their arrival, because the changes of an old table never end. */
    @Override
    public void fetch(Supplier<List<byte[]>> keys, Runnable receiver) {
        List<KeyPrefixMap.Entry> asked = new ArrayList<>();
        lookups.find(
                RowQuery.Kind.KEYS,
                Selection.nextNumber(),
                () -> {
                    asked.clear();
                    keys.get().forEach(key -> asked.add(new KeyPrefixMap.Entry(ByteBuffer.wrap(key), true)));
                    return RowQuery.of(
                            RowQuery.Kind.KEYS, List.copyOf(asked), view.filter(), asked.size(), Optional.empty());
                },
                result -> {
                    cache(result);
                    asked.stream().limit(result.count()).forEach(it -> result.rows()
                            .putIfAbsent(it.text().array(), Version.NONE));
                    fetched = result.rows();
                    receiver.run();
                    fetched = Map.of();
                });
    }

    @Override
    public void replay(long ticket, Cursor.Snapshot from, Consumer<@Nullable Written> receiver) {
        TableToken token = Objects.requireNonNull(from.resumed());
        if (token.fingerprint() != viewHash) {
            receiver.accept(null);
            return;
        }
        // The empty fetch waits until this node has the records that the client's last node had.
        lookups.replay(
                ticket,
                done -> fetch(
                        List::of,
                        () -> readLog(from, token.position(0), written -> {
                            done.run();
                            receiver.accept(written);
                        })));
    }

    private void readLog(Cursor.Snapshot cursor, Position from, Consumer<@Nullable Written> receiver) {
        long until = table.lookups.readOffset();
        if (from.offset() > table.lookups.position().offset()
                || from.offset() < Math.max(0, until - MAX_REPLAY_OFFSETS)) {
            receiver.accept(null);
            return;
        }
        table.lookups.leader.select(from, until, keyHashes(), REPLAY_BYTES).onComplete(result -> {
            if (isClosed) {
                return;
            }
            LookupCall.Selected log = result.result();
            if (log == null || !isComplete(log, from, until)) {
                receiver.accept(null);
                return;
            }
            Map<ByteBuffer, Long> offsets = firstOffsets(log);
            Written written = taker -> {
                for (Map.Entry<ByteBuffer, Long> key : offsets.entrySet()) {
                    if (!taker.test(key.getKey().array())) {
                        return at(cursor, Position.at(key.getValue()));
                    }
                }
                return log.next().offset() < until ? at(cursor, log.next()) : null;
            };
            fetch(() -> offsets.keySet().stream().map(ByteBuffer::array).toList(), () -> receiver.accept(written));
        });
    }

    /** Compaction may have removed a tombstone that the client needs. */
    private static boolean isComplete(LookupCall.Selected log, Position from, long until) {
        return Math.max(log.history().completeFrom(), log.logStart()) <= from.offset()
                && (log.next().offset() > from.offset() || from.offset() == until);
    }

    /** Returns the offset of the first record of each key that the client may see, in ascending order. */
    private Map<ByteBuffer, Long> firstOffsets(LookupCall.Selected log) {
        Map<ByteBuffer, Long> offsets = new LinkedHashMap<>();
        SelectedRecords.forEach(log.records(), (record, isOmitted) -> {
            byte[] key = Utils.toArray(record.key());
            if (ranges.stream().anyMatch(it -> RowKeys.contains(it, key)) && !ViewKeys.isReserved(record.key())) {
                offsets.putIfAbsent(ByteBuffer.wrap(key), record.offset());
            }
        });
        return offsets;
    }

    private KeyHashes keyHashes() {
        Map<Boolean, List<ByteBuffer>> texts = ranges.stream()
                .collect(Collectors.partitioningBy(
                        KeyPrefixMap.Entry::isWhole,
                        Collectors.mapping(KeyPrefixMap.Entry::text, Collectors.toList())));
        return KeyHashes.of(texts.getOrDefault(true, List.of()), texts.getOrDefault(false, List.of()));
    }

    private Cursor.Snapshot at(Cursor.Snapshot cursor, Position position) {
        return new Cursor.Snapshot(cursor.selection(), cursor.since(), null, token(position));
    }

    private TableToken token(Position position) {
        return new TableToken(viewHash, Map.of(0, position));
    }

    @Override
    public void onChange(
            @Nullable Version after, boolean matches, Totals.@Nullable Share removed, Totals.@Nullable Share added) {
        lookups.onChange(Objects.requireNonNull(after), matches, removed, added);
    }

    @Override
    public boolean isPartial() {
        return lookups.hasOldRows() || table.isPartial.getAsBoolean() || table.unfilled.containsAny(searchedColumns);
    }

    @Override
    public void pause() {
        lookups.pause();
    }

    @Override
    public boolean isPaused() {
        return lookups.isPaused();
    }

    /** A paused selection first finishes its load. It might otherwise start again for as long as the view is busy. */
    @Override
    public boolean needsReload() {
        boolean hasLoaded = lookups.isIdle() || lookups.pausedMs() > MAX_PAUSED_LOAD_MS;
        return lookups.hasOldRows()
                && !table.lookups.isStoreStuck()
                && (!isPaused() || (hasLoaded && table.overload.endsPause(lookups.pausedMs())));
    }

    @Override
    public TablePage withToken(RowsWriter out, Cursor.@Nullable Round from, Cursor.Round next, Changes changes) {
        Position position = table.lookups.position();
        boolean isExact = !lookups.hasOldRows() && position.leaderEpoch() != Position.NO_EPOCH;
        return new TablePage(out, next, isExact ? token(position).text() : TableToken.NONE);
    }

    @Override
    public void charge(long bytes) {
        table.memory.viewBytes += bytes;
    }

    @Override
    public void close() {
        isClosed = true;
        lookups.close();
        table.memory.viewBytes -= heapBytes();
    }
}
