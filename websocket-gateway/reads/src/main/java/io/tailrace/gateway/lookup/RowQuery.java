// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.lookup;

import io.tailrace.gateway.batch.KeyPrefixMap;
import io.tailrace.gateway.encoding.Encoding;
import io.tailrace.gateway.filter.Rank;
import io.tailrace.gateway.filter.RankRange;
import io.tailrace.gateway.filter.Totals;
import io.tailrace.gateway.filter.View;
import io.tailrace.gateway.request.Aggregates;
import io.tailrace.gateway.request.Filter;
import io.tailrace.gateway.request.KeyScope;
import io.tailrace.gateway.request.TableQuery;
import io.tailrace.gateway.request.TextSearch;
import io.tailrace.gateway.value.Parties;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One <i>turn</i> of a search in the store of a view: a request that examines a bounded number of rows.
 * Each turn sees the rows at another offset.
 *
 * @param ranges ascending and disjoint, except for {@link Kind#KEYS}
 * @param bound a packed rank; no row from it on is wanted
 * @param after where the previous turn has ended
 * @param page empty for {@link RankRange#ALL}. Only {@link Kind#ALL} and {@link Kind#FIRST} use it
 * @param totals what {@link Kind#COUNT} computes. {@link Kind#FIRST} computes it too, unless that would delay its rows
 * @param parties if present, only the first copy of a row within the ranges counts
 * @param columns those that every row must have; see {@link Result#unfilled}. {@code *} stands for all
 */
public record RowQuery(
        Kind kind,
        List<KeyPrefixMap.Entry> ranges,
        List<ValueFilter.Test> tests,
        List<TableQuery.Order> orderBy,
        int limit,
        Optional<ByteBuffer> bound,
        Optional<After> after,
        List<ValueFilter.Choice> choices,
        Optional<TextSearch> search,
        Optional<RankRange> page,
        Optional<Aggregates> totals,
        Optional<Parties> parties,
        List<String> columns) {

    /** What a turn returns of the rows that it has examined, and that pass the tests. */
    public enum Kind {
        /** The rows of whole keys, in the given order. */
        KEYS,
        /** All, in the order of their keys. */
        ALL,
        /** Those with the lowest ranks. */
        FIRST,
        COUNT
    }

    /** @param isIndexEntry always false. It keeps its place, because messages are encoded by position */
    public record After(ByteBuffer key, boolean isIndexEntry) {
        public static Optional<After> row(@Nullable ByteBuffer key) {
            return Optional.ofNullable(key).map(it -> new After(it, false));
        }
    }

    /**
     * @param records see {@link SelectedRecords}
     * @param count the number of matching rows; for {@link Kind#KEYS}, that of the examined keys
     * @param bound the turn has omitted no matching row before this packed rank
     * @param next empty after the last turn
     * @param totals those of all matching rows between the query's {@code after} and {@code next}, whatever their ranks
     * @param knowsOptions always true. Otherwise a node of 0.8.0 would reject the result of a search, a page or totals
     * @param unfilled the query's columns that some rows still lack. If there are any, no row has been examined
     */
    public record Result(
            ByteBuffer records,
            long count,
            Optional<ByteBuffer> bound,
            Optional<After> next,
            Optional<Totals.Snapshot> totals,
            boolean knowsOptions,
            List<String> unfilled) {

        public Result(
                ByteBuffer records,
                long count,
                Optional<ByteBuffer> bound,
                Optional<After> next,
                Optional<Totals.Snapshot> totals) {
            this(records, count, bound, next, totals, true, List.of());
        }

        static Result ofUnfilled(List<String> columns) {
            return new Result(
                    ByteBuffer.allocate(0), 0, Optional.empty(), Optional.empty(), Optional.empty(), true, columns);
        }
    }

    /** Returns a query without an order. Of the filter, the keys and headers do not count. */
    public static RowQuery of(
            Kind kind, List<KeyPrefixMap.Entry> ranges, Filter filter, int limit, Optional<After> after) {
        return new RowQuery(
                kind,
                ranges,
                filter.fields().stream().map(ValueFilter.Test::of).toList(),
                List.of(),
                limit,
                Optional.empty(),
                after,
                ValueFilter.Choice.of(filter),
                Optional.ofNullable(filter.search()),
                Optional.empty(),
                Optional.empty(),
                // These ranges are not all keys of the reader, who tests the rows again.
                kind == Kind.KEYS ? Optional.empty() : Optional.ofNullable(filter.parties()),
                List.of());
    }

    public RowQuery orderedBy(List<TableQuery.Order> order, @Nullable Rank before) {
        return new RowQuery(
                kind,
                ranges,
                tests,
                order,
                limit,
                Optional.ofNullable(before).map(it -> ByteBuffer.wrap(it.packed())),
                after,
                choices,
                search,
                page,
                totals,
                parties,
                columns);
    }

    /** @param aggregates null if no totals are needed */
    public RowQuery with(RankRange range, @Nullable Aggregates aggregates) {
        return new RowQuery(
                kind,
                ranges,
                tests,
                orderBy,
                limit,
                bound,
                after,
                choices,
                search,
                range.isAll() ? Optional.empty() : Optional.of(range),
                Optional.ofNullable(aggregates),
                parties,
                columns);
    }

    public RowQuery needing(List<String> filled) {
        return new RowQuery(
                kind, ranges, tests, orderBy, limit, bound, after, choices, search, page, totals, parties, filled);
    }

    /** Returns the conditions that a row must meet, besides its key, its rank and its {@link #parties}. */
    public Filter filter() {
        return ValueFilter.filter(List.of(), tests, choices).withSearch(search.orElse(null));
    }

    /** Returns a view that tests, ranks and totals the rows. */
    public View view() {
        return new View(Encoding.JSON_FRAME, parties.map(this::oncePerRow).orElseGet(this::filter));
    }

    private Filter oncePerRow(Parties ofView) {
        Map<Boolean, Set<ByteBuffer>> texts = ranges.stream()
                .collect(Collectors.partitioningBy(
                        KeyPrefixMap.Entry::isWhole, Collectors.mapping(KeyPrefixMap.Entry::text, Collectors.toSet())));
        Filter own =
                filter().within(new KeyScope(texts.getOrDefault(true, Set.of()), texts.getOrDefault(false, Set.of())));
        return own == null ? filter() : own.oncePerRow(ofView);
    }

    public RankRange rankRange() {
        return page.orElse(RankRange.ALL);
    }
}
