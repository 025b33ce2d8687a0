// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.filter;

import io.tailrace.gateway.request.Aggregates;
import io.tailrace.gateway.value.Value;
import io.tailrace.protocol.view.ColumnType;
import io.vertx.core.json.Json;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * The number of some rows, their number for each value of a field, and their sums. Removing a row undoes adding it exactly, so these can
 * follow changes for ever. Not thread-safe.
 */
public final class Totals {
    public static final int MAX_GROUPS = 1_000;

    /** The bytes that the values of all groups may have together. */
    public static final int MAX_GROUP_BYTES = 64 << 10;

    /** A group's entry and its string, and its part of a frame. */
    private static final int GROUP_BYTES = 160;

    /**
     * What one row adds.
     *
     * @param group null if rows are not counted by a field
     */
    public record Share(@Nullable ByteBuffer group, List<Value> amounts) {
        private static final Share ONE_ROW = new Share(null, List.of());

        /** Reads the row only if there are aggregates. */
        public static Share of(Aggregates asked, View view, Supplier<Record> row) {
            return asked.isEmpty() ? ONE_ROW : of(asked, view, row.get());
        }

        /** Throws if it needs a schema that the node lacks. */
        public static Share of(Aggregates asked, View view, Record row) {
            return asked.isEmpty()
                    ? ONE_ROW
                    : new Share(
                            asked.countBy()
                                    .map(it -> Totals.group(view.sortValue(row, it), it.type()))
                                    .orElse(null),
                            asked.sums().stream()
                                    .map(it -> view.sortValue(row, it))
                                    .toList());
        }

        public long heapBytes() {
            return (group == null ? 0 : GROUP_BYTES + group.remaining())
                    + amounts.stream().mapToLong(Value::heapBytes).sum();
        }
    }

    /**
     * A sum between nodes. Values that are not finite are counted apart, because they could not be subtracted.
     *
     * @param finite the sum of the finite numbers
     * @param numbers how many finite numbers there are
     */
    public record Sum(String finite, long numbers, long positiveInfinities, long negativeInfinities, long nans) {}

    /**
     * Totals between nodes.
     *
     * @param groups the number of rows for each {@link #group}
     */
    public record Snapshot(long count, Map<ByteBuffer, Long> groups, List<Sum> sums, boolean hasTooManyGroups) {}

    private static final class RunningSum {
        private BigDecimal finite = BigDecimal.ZERO;
        private long numbers;
        private long positiveInfinities;
        private long negativeInfinities;
        private long nans;

        void add(Value amount, int times) {
            BigDecimal number = amount.decimal();
            if (number != null) {
                finite = times > 0 ? finite.add(number) : finite.subtract(number);
                numbers += times;
            } else if (Double.isNaN(amount.nonFinite())) {
                nans += times;
            } else if (amount.nonFinite() > 0) {
                positiveInfinities += times;
            } else if (amount.nonFinite() < 0) {
                negativeInfinities += times;
            }
        }

        void add(Sum more) {
            finite = finite.add(new BigDecimal(more.finite));
            numbers += more.numbers;
            positiveInfinities += more.positiveInfinities;
            negativeInfinities += more.negativeInfinities;
            nans += more.nans;
        }

        Sum snapshot() {
            return new Sum(finite.toString(), numbers, positiveInfinities, negativeInfinities, nans);
        }

        @Nullable
        String text() {
            if (nans > 0 || (positiveInfinities > 0 && negativeInfinities > 0)) {
                return "NaN";
            }
            if (positiveInfinities > 0 || negativeInfinities > 0) {
                return positiveInfinities > 0 ? "Infinity" : "-Infinity";
            }
            return numbers > 0 ? finite.stripTrailingZeros().toPlainString() : null;
        }
    }

    private final Aggregates asked;
    private final Map<ByteBuffer, Long> groups;
    private final List<RunningSum> sums;
    private long count;
    private long groupBytes;
    private boolean hasTooManyGroups;

    public Totals(Aggregates asked) {
        this.asked = asked;
        this.groups = asked.countBy().isEmpty() ? Map.of() : new HashMap<>();
        this.sums = asked.sums().stream().map(it -> new RunningSum()).toList();
    }

    /**
     * Returns the {@linkplain Value#key key} of a value's group, which is that of null for all that sort last. A string without a type is
     * grouped as a text, so that a client gets it back as the rows have it, and can filter by it.
     */
    public static ByteBuffer group(Value value, ColumnType type) {
        boolean isText = type == ColumnType.ANY && value.asString() != null;
        byte[] key = (isText ? value.as(ColumnType.TEXT) : value).sortKey();
        return ByteBuffer.wrap(key == null ? Value.NULL.key() : key);
    }

    public void add(Share row) {
        add(row, 1);
    }

    public void remove(Share row) {
        add(row, -1);
    }

    /** Applies a change of one row. A share is null if the row is not among the counted ones. */
    public void replace(@Nullable Share before, @Nullable Share after) {
        if (before != null) {
            remove(before);
        }
        if (after != null) {
            add(after);
        }
    }

    private void add(Share row, int times) {
        count += times;
        if (row.group != null) {
            addToGroup(row.group, times);
        }
        for (int i = 0; i < sums.size(); i++) {
            sums.get(i).add(row.amounts.get(i), times);
        }
    }

    /** Adds the totals of other rows. */
    public void add(Snapshot more) {
        count += more.count;
        more.groups.forEach(this::addToGroup);
        hasTooManyGroups |= more.hasTooManyGroups;
        for (int i = 0; i < sums.size(); i++) {
            sums.get(i).add(more.sums.get(i));
        }
    }

    private void addToGroup(ByteBuffer group, long rows) {
        Long before = groups.get(group);
        if (before == null) {
            hasTooManyGroups |= groups.size() == MAX_GROUPS || groupBytes + group.remaining() > MAX_GROUP_BYTES;
            if (!hasTooManyGroups) {
                groups.put(group, rows);
                groupBytes += group.remaining();
            }
        } else if (before + rows == 0) {
            groups.remove(group);
            groupBytes -= group.remaining();
        } else {
            groups.put(group, before + rows);
        }
    }

    public long count() {
        return count;
    }

    /** Returns true if a group has ever been dropped. The counts are then useless. */
    public boolean hasTooManyGroups() {
        return hasTooManyGroups;
    }

    public Snapshot snapshot() {
        return new Snapshot(
                count,
                Map.copyOf(groups),
                sums.stream().map(RunningSum::snapshot).toList(),
                hasTooManyGroups);
    }

    /** Returns the heap of the groups and sums, and of their JSON. */
    public long heapBytes() {
        long bytes = (long) GROUP_BYTES * groups.size() + 4 * groupBytes;
        for (RunningSum sum : sums) {
            bytes += GROUP_BYTES + 2L * sum.finite.precision();
        }
        return bytes;
    }

    /** Returns the array that clients get as {@code counts}. Counts of outdated rows can fall below zero, and are then left out. */
    public String countsJson() {
        ColumnType type = asked.countBy().orElseThrow().type();
        Map<byte[], Long> sorted = new TreeMap<>(
                Comparator.comparing((byte[] key) -> !Value.isSortKey(key)).thenComparing(Arrays::compareUnsigned));
        groups.forEach((key, rows) -> sorted.put(Utils.toArray(key), rows));
        return sorted.entrySet().stream()
                .filter(it -> it.getValue() > 0)
                .map(it -> "{\"value\":" + Value.ofKey(it.getKey(), type).toLosslessJson() + ",\"count\":"
                        + it.getValue() + "}")
                .collect(Collectors.joining(",", "[", "]"));
    }

    /** Returns the object that clients get as {@code sums}. */
    public String sumsJson() {
        return IntStream.range(0, sums.size())
                .mapToObj(i -> Json.encode(String.join(".", asked.sums().get(i).path())) + ":"
                        + Json.encode(sums.get(i).text()))
                .collect(Collectors.joining(",", "{", "}"));
    }
}
