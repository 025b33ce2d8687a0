// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.view;

import io.tailrace.broker.view.ViewStore.Latest;
import io.tailrace.cluster.store.StoreReader;
import io.tailrace.gateway.value.Parties;
import io.tailrace.protocol.view.ViewDefinition;
import io.tailrace.protocol.view.ViewKeys;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Turns changes into the records of one batch. It reads a store that has applied all earlier batches. */
final class ViewBatch {

    static final int MAX_ROW_BYTES = 1 << 20;

    private static final int SCANNED_ENTRY_BYTES = 16;
    private static final String UNKNOWN_TABLE =
            "it truncates one table, and the view does not know the table of this row."
                    + " Delete the view, and create it again";

    private final ViewDefinition view;
    private final StoreReader store;
    private final Fill fill;

    /** Null unless a row can have several keys. */
    private final @Nullable Parties parties;

    private final int maxBytes;
    private final List<SourcePartition> partitions;
    private final boolean hasManyPartitions;
    private final List<ViewRecord> records = new ArrayList<>();
    private final Map<String, ViewRecord> byKey = new HashMap<>();
    private final Map<String, ViewRecord> byId = new HashMap<>();
    private final Map<Long, Optional<Stamp>> truncations = new HashMap<>();
    private final ColumnHistory columns = new ColumnHistory(this::value, this::add);
    private long bytes;
    private long rows;
    private long unreadableRows;
    private String lastUnreadable;
    private String keyShape;
    private @Nullable Stamp truncation;

    /** The last look-up in the store, which each change needs several times. */
    private @Nullable String storedId;

    private @Nullable Latest stored;

    ViewBatch(
            ViewDefinition view,
            StoreReader store,
            Checkpoint.Contents before,
            Fill fill,
            int maxBytes,
            List<SourcePartition> partitions) {
        this.view = view;
        this.store = store;
        this.fill = fill;
        this.parties = view.hasParties() ? Parties.of(view) : null;
        this.maxBytes = maxBytes;
        this.partitions = partitions;
        this.hasManyPartitions = partitions.size() > 1;
        this.rows = before.rows();
        this.unreadableRows = before.unreadableRows();
        this.lastUnreadable = before.lastUnreadable();
        this.keyShape = before.keyShape();
        this.truncation = before.truncation();
    }

    List<ViewRecord> records() {
        return records;
    }

    Checkpoint.Contents contents() {
        return new Checkpoint.Contents(
                rows, unreadableRows, unreadableRows == 0 ? "" : lastUnreadable, keyShape, truncation);
    }

    boolean isFull() {
        return bytes >= maxBytes;
    }

    /** Returns why a change needs an operator, or null. */
    @Nullable
    Obstacle obstacle(Change change) {
        String id = change.id();
        if (change.action() instanceof Change.Unreadable it && it.halts()) {
            return Obstacle.unreadable(it);
        }
        if (hasOtherShape(change)) {
            return Obstacle.otherKeys(change.keyShape(), keyShape);
        }
        if (id == null || !mayConflict(change) || isTruncated(change)) {
            return null;
        }
        Latest latest = latest(id);
        boolean isOutdated = latest != null && change.stamp().precedes(latest.stamp());
        if (change.action() instanceof Change.Delete it && it.doubt() != null) {
            return isOutdated || isVerified(it.doubt(), change, latest) ? null : Obstacle.INVENTED_KEY;
        }
        boolean hasRow = latest != null && !isOutdated && ViewRecord.isRow(latest.key());
        if (hasRow
                && latest != null
                && change.action() instanceof Change.Put
                && change.stamp().hasOtherTable(latest.stamp())) {
            return Obstacle.SHARED_KEY;
        }
        return columns.obstacle(change, () -> hasRow ? row(latest) : null);
    }

    private static boolean mayConflict(Change change) {
        return change.action() instanceof Change.Delete it
                ? it.doubt() != null
                : change.layout() != null || change.stamp().table() != 0;
    }

    /** Returns true unless the view can tell that a deletion means another row than its key names. */
    private boolean isVerified(DoubtfulKey doubt, Change change, @Nullable Latest latest) {
        boolean mayLackRow = view.acceptsIncomplete() || gap(change) != null;
        String row = rowBefore(change, latest);
        if (latest == null || row == null) {
            // A note shows that the row has existed.
            return latest != null || doubt.mayNameUnseenRow(mayLackRow);
        }
        return doubt.names(latest.key(), row);
    }

    private boolean isTruncated(Change change) {
        Stamp newest = truncationOf(change.stamp().table());
        return (truncation != null && truncation.hides(change.stamp()))
                || (newest != null && newest.hides(change.stamp()));
    }

    private @Nullable Stamp truncationOf(long table) {
        return table == 0
                ? truncation
                : truncations
                        .computeIfAbsent(table, absent -> Optional.ofNullable(value(truncatedKey(table)))
                                .map(note -> Stamp.ofHex(new JsonObject(note).getString("stamp"))))
                        .orElse(null);
    }

    private static String truncatedKey(long table) {
        return ViewRecord.TRUNCATED + Long.toHexString(table);
    }

    /** After a change of the primary key, equal ids would name different rows. */
    private boolean hasOtherShape(Change change) {
        return rows > 0 && !keyShape.isEmpty() && !change.keyShape().isEmpty() && !keyShape.equals(change.keyShape());
    }

    /** Returns true if a change needs a long value whose newest version may still lie unread in another partition. */
    boolean dependsOnOthers(Change change) {
        boolean needsRow = change.action() instanceof Change.Put it
                ? it.omissions().needsRow() || it.oldId() != null
                : change.action() instanceof Change.Delete delete && delete.isMove();
        if (!hasManyPartitions || change.id() == null || !needsRow || isTruncated(change)) {
            return false;
        }
        if (change.action() instanceof Change.Put put && put.oldId() != null) {
            return value(movedKey(put.oldId(), change)) == null;
        }
        Latest latest = latest(change.id());
        return latest == null || latest.stamp().partition() != change.stamp().partition();
    }

    /** Applies a change of one row. It ignores one whose key is an {@link #obstacle}. */
    void apply(Change change) {
        String id = change.id();
        if (id == null || hasOtherShape(change)) {
            return;
        }
        Latest latest = latest(id);
        if (isTruncated(change)) {
            return;
        }
        columns.add(change);
        fill.observe(change);
        if (latest != null && latest.stamp().hides(change.stamp())) {
            applyHidden(id, change);
            return;
        }
        if (latest != null && latest.stamp().partition() != change.stamp().partition()) {
            keepHidden(id, latest.stamp(), row(latest));
        }
        switch (change.action()) {
            case Change.Put it -> put(id, change, it, latest);
            case Change.Delete it -> delete(id, change, it, latest);
            case Change.Unreadable it -> reject(id, change, it.defectAndRemedy(), latest);
            case Change.Truncate it -> throw new IllegalArgumentException("a truncation takes several steps");
        }
    }

    /** Another partition has a newer version of the row, but a new key may still need the long values of this one. */
    private void applyHidden(String id, Change change) {
        String before = gap(change) == null ? value(hiddenKey(id, change.stamp())) : null;
        String after = null;
        if (change.action() instanceof Change.Put put) {
            String previous = put.oldId() == null ? before : value(movedKey(put.oldId(), change));
            after = put.omissions().complete(put.row(), Columns.isObject(previous) ? previous : null);
        } else if (change.action() instanceof Change.Delete it && it.isMove()) {
            keepMoved(id, change, Columns.isObject(before) ? before : null);
        }
        keepHidden(id, change.stamp(), after);
    }

    private void keepHidden(String id, Stamp stamp, @Nullable String row) {
        if (stamp.isFromDebezium()) {
            add(new ViewRecord(
                    hiddenKey(id, stamp),
                    row == null || Utils.utf8Length(row) > MAX_ROW_BYTES ? Columns.NULL : row,
                    null));
        }
    }

    private static String hiddenKey(String id, Stamp stamp) {
        return ViewRecord.HIDDEN + id + "/" + stamp.partition();
    }

    /** Debezium's tombstone repeats the header of the deletion, without an LSN. */
    private void keepMoved(String id, Change change, @Nullable String row) {
        if (change.stamp().lsn() == 0 ? row != null : value(movedKey(id, change)) == null) {
            add(new ViewRecord(movedKey(id, change), row == null ? Columns.NULL : row, null));
        }
    }

    private void put(String id, Change change, Change.Put put, @Nullable Latest latest) {
        String row = put.row();
        if (!put.omissions().isEmpty()) {
            if (latest != null && change.stamp().isRepeatedAfter(latest.stamp())) {
                return; // The stored value is newer than this row, and may belong to another tenant.
            }
            String previous = put.oldId() == null ? rowBefore(change, latest) : movedRow(put.oldId(), change, latest);
            row = previous == null
                            && isUnreadable(latest)
                            && put.omissions().mayRepeat(value(ViewRecord.UNREADABLE + id))
                    ? null
                    : put.omissions().complete(row, previous);
            if (row == null) {
                boolean isStale = previous == null && put.oldId() == null && row(latest) != null;
                reject(id, change, put.omissions().defect(previous, isStale), latest);
                return;
            }
        }
        if (fill.isOpen() || !row.equals(put.row())) {
            Map<String, String> values = Columns.split(row);
            values.keySet().removeIf(column -> fill.isUnknownIn(change, column));
            if (view.columns().stream()
                    .anyMatch(it -> !values.containsKey(it) && !fill.columns().contains(it))) {
                reject(id, change, "it omits an unchanged long value of a column that was added to the view", latest);
                return;
            }
            row = values.size() < view.columns().size() ? join(values) : row;
        }
        List<String> keys;
        try {
            keys = parties != null && put.omissions().hasPlaceholders() ? parties.keys(row, id) : put.keys();
        } catch (IllegalArgumentException defect) {
            reject(id, change, String.valueOf(defect.getMessage()), latest);
            return;
        }
        if (write(id, change, keys, row, latest, ViewRecord.NOW)) {
            keyShape = change.keyShape().isEmpty() ? keyShape : change.keyShape();
        }
    }

    private String join(Map<String, String> values) {
        return Columns.join(
                view.columns().stream().filter(values::containsKey).toList(),
                column -> values.getOrDefault(column, Columns.NULL));
    }

    /** Writes a row with all its copies. Returns false if they are too large, and the row is therefore unreadable. */
    private boolean write(
            String id, Change change, List<String> keys, String row, @Nullable Latest latest, long timestampMs) {
        ViewRecord first = new ViewRecord(keys.getFirst(), row, change.stamp(), timestampMs);
        List<ViewRecord> copies = keys.size() == 1
                ? List.of()
                : keys.stream()
                        .skip(1)
                        .map(key -> new ViewRecord(key, row, null, timestampMs))
                        .toList();
        if ((row.length() > MAX_ROW_BYTES / 4 || !copies.isEmpty())
                && first.sizeBytes()
                                + copies.stream()
                                        .mapToLong(ViewRecord::sizeBytes)
                                        .sum()
                        > MAX_ROW_BYTES) {
            String defect = "its columns have more than " + MAX_ROW_BYTES + " bytes";
            reject(id, change, copies.isEmpty() ? defect : defect + " in the copies for its parties", latest);
            return false;
        }
        if (latest != null) {
            remove(latest.key(), keys);
        }
        // In this order, a reader of several copies loses the one that it had before it gets another.
        copies.reversed().forEach(this::add);
        count(first.key(), row, 1);
        add(first);
        return true;
    }

    /**
     * Gives rows the columns that they lack. It may add a quarter to a full batch, so that a busy view still fills them.
     *
     * @param older returns the records of the source from the newest to the oldest, and null at the end
     */
    void fill(Supplier<@Nullable Change> older) {
        long untilBytes = bytes < 2L * maxBytes ? Math.max(maxBytes, bytes + maxBytes / 4) : 0;
        Set<String> met = new HashSet<>();
        while (bytes < untilBytes) {
            Change change = older.get();
            if (change == null) {
                return;
            }
            bytes += SCANNED_ENTRY_BYTES;
            fill.observe(change);
            String id = change.id();
            Latest latest = id == null ? null : latest(id);
            if (id != null
                    && latest != null
                    && change.stamp().mayBeSourceOf(latest.stamp())
                    && met.add(id)
                    && change.action() instanceof Change.Put put) {
                fill(id, change, put, latest);
            }
        }
    }

    private void fill(String id, Change change, Change.Put put, Latest latest) {
        String before = row(latest);
        Map<String, String> values = Columns.split(before);
        if (before == null || values.keySet().containsAll(fill.columns())) {
            return;
        }
        int known = values.size();
        Columns.split(put.row()).forEach((column, json) -> {
            if (!values.containsKey(column)
                    && !put.omissions().mayOmit(column, json)
                    && !fill.isUnknownIn(change, column)) {
                values.put(column, json);
            }
        });
        if (values.size() > known) {
            // Pages may sort by the timestamp, and the row has not changed in the source.
            ViewRecord own = byKey.get(latest.key());
            long timestampMs = own == null ? ViewStore.timestampMs(store, latest.key()) : own.timestampMs();
            write(id, change, keys(latest.key(), before), join(values), latest, timestampMs);
        }
    }

    /**
     * Returns the version of a row that directly precedes a change, or null if that is unknown. An older version would have outdated
     * long values, which may belong to another tenant.
     */
    private @Nullable String rowBefore(Change change, @Nullable Latest latest) {
        Gap gap = gap(change);
        if (gap == null || latest == null) {
            return row(latest);
        }
        return latest.stamp().partition() == change.stamp().partition() && gap.precedes(latest.stamp())
                ? row(latest)
                : null;
    }

    private static boolean isUnreadable(@Nullable Latest latest) {
        return latest != null && latest.key().startsWith(ViewRecord.UNREADABLE);
    }

    private @Nullable Gap gap(Change change) {
        return partitions.get(change.stamp().partition()).place().gap();
    }

    /** Returns the row from before a change of its primary key. The deletion of the old id has normally saved it in a note, but that
     * deletion may be unread, or its note expired. */
    private @Nullable String movedRow(String oldId, Change change, @Nullable Latest own) {
        String moved = value(movedKey(oldId, change));
        if (Columns.isObject(moved)) {
            return moved;
        }
        if (own != null
                && change.stamp().lsn() != 0
                && own.stamp().lsn() == change.stamp().lsn()) {
            return row(own);
        }
        Latest old = latest(oldId);
        boolean mayLackDeletion = partitions.stream().anyMatch(it -> it.place().gap() != null);
        return moved != null || mayLackDeletion || old == null || old.stamp().hides(change.stamp()) ? null : row(old);
    }

    private static String movedKey(String oldId, Change change) {
        return ViewRecord.MOVED + oldId + "/" + change.stamp().lsn();
    }

    private void delete(String id, Change change, Change.Delete delete, @Nullable Latest latest) {
        if (delete.isMove()) {
            keepMoved(
                    id,
                    change,
                    latest != null && change.stamp().isRepeatedAfter(latest.stamp())
                            ? null
                            : rowBefore(change, latest));
        }
        // The note of a doubtful key must outlast Debezium's tombstone, because a restarted connector repeats the
        // deletion.
        boolean isNoted = latest != null && latest.key().startsWith(ViewRecord.DELETED);
        if (hasManyPartitions || delete.doubt() != null || isNoted) {
            replace(latest, new ViewRecord(ViewRecord.DELETED + id, "{}", change.stamp()));
        } else if (latest != null) {
            remove(latest.key());
        }
    }

    /** Removes the row of an unreadable record, because its tenant may have changed. */
    private void reject(String id, Change change, String defect, @Nullable Latest latest) {
        lastUnreadable = change.place() + ": " + defect;
        replace(
                latest,
                new ViewRecord(
                        ViewRecord.UNREADABLE + id,
                        JsonObject.of("error", lastUnreadable).encode(),
                        change.stamp()));
    }

    /**
     * Removes the rows of a table that are older than its TRUNCATE, until the batch is full.
     *
     * @param from {@link ViewStore#IDS}, or the result of the previous step
     * @return where the next step begins; null after the last
     */
    byte @Nullable [] truncate(Change change, boolean ownsTopic, byte[] from) {
        if (!records.isEmpty()) {
            bytes = maxBytes; // The scan would miss the rows of this batch.
            return from;
        }
        Stamp stamp = change.stamp();
        Stamp newest = truncationOf(stamp.table());
        boolean isNewest = newest == null || !(newest.equals(stamp) || newest.hides(stamp));
        byte[] next = scan(from, StoreReader.endOf(ViewStore.IDS), entry -> {
            Latest latest = Latest.decode(entry.value());
            if (latest.stamp().hides(stamp) || latest.stamp().hasOtherTable(stamp)) {
                return;
            }
            if (ownsTopic || stamp.table() == 0 || latest.stamp().table() != 0) {
                remove(latest.key());
            } else if (ViewRecord.isRow(latest.key())) {
                reject(ViewKeys.idOf(latest.key()), change, UNKNOWN_TABLE, latest);
            }
        });
        if (isNewest && stamp.table() == 0) {
            truncation = stamp;
        } else if (isNewest) {
            truncations.put(stamp.table(), Optional.of(stamp));
            add(new ViewRecord(
                    truncatedKey(stamp.table()),
                    JsonObject.of("stamp", stamp.hex()).encode(),
                    null));
        }
        return next;
    }

    /** Removes the notes from before a time, in steps as {@link #truncate} does. The batch must be empty. */
    byte @Nullable [] expire(long beforeMs, byte[] from) {
        return scan(from, ViewStore.age(beforeMs), entry -> remove(ViewStore.keyOfAge(entry.key())));
    }

    private byte @Nullable [] scan(byte[] from, byte[] until, Consumer<StoreReader.Cursor> visitor) {
        try (StoreReader.Cursor entries = store.scan(from, until, false)) {
            while (entries.next()) {
                if (isFull()) {
                    return entries.key();
                }
                bytes += SCANNED_ENTRY_BYTES;
                visitor.accept(entries);
            }
        }
        return null;
    }

    private void replace(@Nullable Latest latest, ViewRecord note) {
        if (latest != null) {
            remove(latest.key(), List.of(note.key()));
        }
        count(note.key(), null, 1);
        add(note);
    }

    private void remove(String key) {
        remove(key, List.of());
    }

    /** Removes a note, or a row with its copies. The keys that the caller writes again need no tombstone. */
    private void remove(String key, List<String> rewritten) {
        String row = ViewRecord.isRow(key) && (parties != null || fill.isOpen()) ? value(key) : null;
        count(key, row, -1);
        for (String old : keys(key, row)) {
            if (!rewritten.contains(old)) {
                add(ViewRecord.tombstone(old));
            }
        }
    }

    private List<String> keys(String liveKey, @Nullable String row) {
        return parties == null || row == null ? List.of(liveKey) : parties.keys(row, ViewKeys.idOf(liveKey));
    }

    private void count(String key, @Nullable String row, int change) {
        rows += ViewRecord.isRow(key) ? change : 0;
        unreadableRows += key.startsWith(ViewRecord.UNREADABLE) ? change : 0;
        if (row != null && fill.isOpen()) {
            fill.count(Columns.split(row).keySet(), change);
        }
    }

    private void add(ViewRecord record) {
        records.add(record);
        bytes += record.sizeBytes();
        byKey.put(record.key(), record);
        String id = record.id();
        if (id != null) {
            byId.put(id, record);
        }
    }

    private @Nullable Latest latest(String id) {
        ViewRecord own = byId.get(id);
        if (own == null) {
            if (!id.equals(storedId)) {
                stored = ViewStore.latest(store, id);
                storedId = id;
            }
            return stored;
        }
        return own.stamp() == null ? null : new Latest(own.stamp(), own.key());
    }

    private @Nullable String row(@Nullable Latest latest) {
        return latest != null && ViewRecord.isRow(latest.key()) ? value(latest.key()) : null;
    }

    private @Nullable String value(String key) {
        ViewRecord own = byKey.get(key);
        return own == null ? ViewStore.value(store, key) : own.value();
    }
}
