// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import io.tailrace.gateway.lookup.ValueFilter;
import io.tailrace.gateway.session.Partitions;
import io.tailrace.gateway.session.Position;
import io.tailrace.gateway.wire.KeyIndex;
import io.tailrace.gateway.wire.View;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/** The rows of some {@link KeyRanges} of a topic, and the selections of their readers. It does no I/O; {@link TableHost} feeds it. */
final class Table {
    /**
     * Identifies a table on its node.
     *
     * @param kept the records whose values the table keeps
     * @param isByKey true for the table that readers of different keys and prefixes share
     */
    record Source(Uuid topicId, Partitions partitions, View kept, boolean isByKey) {}

    /** The state of a partition, including its waiting read. */
    private static final int PARTITION_BYTES = 4096;

    /** Each filtered table has the leaders scan its topic, so it is charged a part of the memory that limits their number. */
    private static final int MAX_FILTERED_TABLES = 128;

    private final Source source;
    private final TableMemory memory;
    private final Rows rows;
    private final KeyRanges ranges;
    private final ValueFilter values;
    private final Pruning pruning;
    private final Map<Integer, PartitionRows> partitions = new TreeMap<>();
    private final Map<View, Selection> selections = new HashMap<>();
    private final KeyIndex<Set<Selection>> selectionsByKey = new KeyIndex<>();
    private final Set<Selection> changed = new LinkedHashSet<>();
    private boolean isPartial;

    Table(Source source, TableMemory memory, Pruning pruning) {
        this.source = source;
        this.memory = memory;
        this.rows = new Rows(memory, this::onChange);
        this.ranges = new KeyRanges(rows);
        this.values = ValueFilter.of(source.kept);
        this.pruning = pruning;
        rows.charge(source.kept.filter().isAll() ? 0 : memory.maxRowBytes / MAX_FILTERED_TABLES);
    }

    Rows rows() {
        return rows;
    }

    KeyRanges ranges() {
        return ranges;
    }

    ValueFilter values() {
        return values;
    }

    /** Returns true if a reader may need the record's value. */
    boolean keeps(Record record) {
        try {
            return source.kept.shows(record);
        } catch (IllegalStateException schemaUnknown) {
            return true; // The reader repeats the test, and handles the failure.
        }
    }

    Pruning pruning() {
        return pruning;
    }

    /** Frees the ranges that have had no reader since this time, and the rows that only they contain. */
    void dropUnused(long sinceMs) {
        for (KeyRanges.KeyRange range = ranges.pollUnused(sinceMs); range != null; range = ranges.pollUnused(sinceMs)) {
            for (Version version : rows.within(range.entry)) {
                if (!ranges.covers(version.key, any -> true)) {
                    Objects.requireNonNull(partitions.get(version.partition)).drop(version);
                }
            }
        }
    }

    PartitionRows addPartition(int partition) {
        PartitionRows added = new PartitionRows(partition, this);
        partitions.put(partition, added);
        rows.charge(PARTITION_BYTES);
        return added;
    }

    Selection select(View view) {
        return selections.computeIfAbsent(view, first -> {
            Selection added =
                    new Selection(this, view, TableToken.hash(source.topicId, source.partitions, view), memory);
            added.ranges().forEach(range -> selectionsByKey
                    .computeIfAbsent(range, key -> new LinkedHashSet<>())
                    .add(added));
            return added;
        });
    }

    void remove(Selection selection) {
        selections.remove(selection.view);
        changed.remove(selection);
        selection.changes.forgetUpTo(Long.MAX_VALUE);
        for (KeyIndex.Entry range : selection.ranges()) {
            Set<Selection> others = selectionsByKey.get(range);
            if (others != null && others.remove(selection) && others.isEmpty()) {
                selectionsByKey.remove(range);
            }
        }
    }

    Collection<Selection> selections() {
        return selections.values();
    }

    private void onChange(byte[] key, @Nullable Version before, @Nullable Version after) {
        ByteBuffer wrapped = ByteBuffer.wrap(key);
        offer(selectionsByKey.of(wrapped), wrapped, before, after);
        for (int length : selectionsByKey.lengths()) {
            offer(selectionsByKey.of(wrapped, length), wrapped, before, after);
        }
    }

    private void offer(
            @Nullable Set<Selection> candidates, ByteBuffer key, @Nullable Version before, @Nullable Version after) {
        if (candidates != null) {
            for (Selection selection : candidates) {
                if (selection.mayMatch(after) || selection.mayMatch(before)) {
                    selection.changes.add(key);
                    changed.add(selection);
                }
            }
        }
    }

    /** Returns the selections that have news for their readers since the last call. */
    List<Selection> takeChanged() {
        List<Selection> taken = List.copyOf(changed);
        changed.clear();
        return taken;
    }

    boolean isPartial() {
        return isPartial;
    }

    void setPartial(boolean partial) {
        if (partial != isPartial) {
            isPartial = partial;
            changed.addAll(selections.values());
        }
    }

    /** Returns the token for a client that has all current rows of a view. */
    String token(long viewHash) {
        if (!isExact()) {
            return TableToken.NONE;
        }
        Map<Integer, Position> positions = new TreeMap<>();
        partitions.forEach((number, partition) -> positions.put(number, partition.position()));
        return new TableToken(fingerprint(viewHash), positions).text();
    }

    /** Returns true if the token's rows differ from the current ones only in keys that have a version after its positions. */
    boolean knowsChangesSince(TableToken token, long viewHash) {
        return isExact()
                && token.fingerprint() == fingerprint(viewHash)
                && partitions.keySet().containsAll(token.positions().keySet())
                && partitions.entrySet().stream()
                        .allMatch(it -> it.getValue().knowsChangesSince(token.position(it.getKey())));
    }

    private boolean isExact() {
        return partitions.values().stream().allMatch(PartitionRows::isExact);
    }

    private long fingerprint(long viewHash) {
        return viewHash
                + rows.hidingTombstones()
                + partitions.values().stream()
                        .mapToLong(PartitionRows::logStartHash)
                        .sum();
    }

    void clear() {
        List.copyOf(selections.values()).forEach(this::remove);
        partitions.values().forEach(PartitionRows::clear);
        rows.clear();
    }
}
