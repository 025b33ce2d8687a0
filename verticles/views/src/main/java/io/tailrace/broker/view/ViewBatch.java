// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.view;

import io.tailrace.broker.view.ViewStore.Latest;
import io.tailrace.cluster.store.StoreReader;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Turns changes into the records of one batch. It reads a store that has applied all earlier batches. */
final class ViewBatch {

    static final int MAX_ROW_BYTES = 1 << 20;

    private static final int SCANNED_ENTRY_BYTES = 16;

    private final StoreReader store;
    private final int maxBytes;
    private final List<SourcePartition> partitions;
    private final boolean hasManyPartitions;
    private final List<ViewRecord> records = new ArrayList<>();
    private final Map<String, ViewRecord> byKey = new HashMap<>();
    private final Map<String, ViewRecord> byId = new HashMap<>();
    private long bytes;
    private long rows;
    private long unreadableRows;
    private String lastUnreadable;
    private String keyShape;
    private @Nullable Stamp truncation;

    ViewBatch(StoreReader store, Checkpoint.Contents before, int maxBytes, List<SourcePartition> partitions) {
        this.store = store;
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
    String obstacle(Change change) {
        if (change.action() instanceof Change.Unreadable it && it.halts()) {
            return it.defect();
        }
        return hasOtherShape(change)
                ? "its key has " + change.keyShape() + ", but earlier keys have " + keyShape
                : null;
    }

    /** After a change of the primary key, equal ids would name different rows. */
    private boolean hasOtherShape(Change change) {
        return rows > 0 && !keyShape.isEmpty() && !change.keyShape().isEmpty() && !keyShape.equals(change.keyShape());
    }

    /** Returns true if a change needs a long value whose newest version may still lie unread in another partition. */
    boolean dependsOnOthers(Change change) {
        boolean needsRow = change.action() instanceof Change.Put it
                ? it.hasPlaceholders()
                : change.action() instanceof Change.Delete(boolean isMove) && isMove;
        if (!hasManyPartitions || change.id() == null || !needsRow) {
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
        if (truncation != null && truncation.hides(change.stamp())) {
            return;
        }
        if (latest != null && latest.stamp().hides(change.stamp())) {
            applyHidden(id, change);
            return;
        }
        if (latest != null && latest.stamp().partition() != change.stamp().partition()) {
            keepHidden(id, latest.stamp(), row(latest));
        }
        switch (change.action()) {
            case Change.Put it -> put(id, change, it, latest);
            case Change.Delete it -> delete(id, change, it.isMove(), latest);
            case Change.Unreadable it -> reject(id, change, it.defect(), latest);
            case Change.Truncate it -> throw new IllegalArgumentException("a truncation takes several steps");
        }
    }

    /** Another partition has a newer version of the row, but a new key may still need the long values of this one. */
    private void applyHidden(String id, Change change) {
        String before = gap(change) == null ? value(hiddenKey(id, change.stamp())) : null;
        String after = null;
        if (change.action() instanceof Change.Put put && put.hasPlaceholders()) {
            String previous = put.oldId() == null ? before : value(movedKey(put.oldId(), change));
            after = previous != null && Columns.isObject(previous) ? Placeholders.fill(put.row(), previous) : null;
        } else if (change.action() instanceof Change.Put put) {
            after = put.row();
        } else if (change.action() instanceof Change.Delete(boolean isMove) && isMove) {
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
        if (put.hasPlaceholders()) {
            if (latest != null && change.stamp().isRepeatedAfter(latest.stamp())) {
                return; // The stored value is newer than this row, and may belong to another tenant.
            }
            String previous = put.oldId() == null ? rowBefore(change, latest) : movedRow(put.oldId(), change, latest);
            if (previous == null) {
                String cause = put.oldId() == null && row(latest) != null
                        ? "compaction of the source may have removed the record that has it"
                        : "the view has no earlier version of the row";
                reject(id, change, "it omits an unchanged long value, and " + cause, latest);
                return;
            }
            row = Placeholders.fill(row, previous);
        }
        ViewRecord record = new ViewRecord(put.key(), row, change.stamp());
        if (row.length() > MAX_ROW_BYTES / 4 && record.sizeBytes() > MAX_ROW_BYTES) {
            reject(id, change, "its columns have more than " + MAX_ROW_BYTES + " bytes", latest);
        } else {
            keyShape = change.keyShape().isEmpty() ? keyShape : change.keyShape();
            replace(latest, record);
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

    private void delete(String id, Change change, boolean isMove, @Nullable Latest latest) {
        if (isMove) {
            keepMoved(
                    id,
                    change,
                    latest != null && change.stamp().isRepeatedAfter(latest.stamp())
                            ? null
                            : rowBefore(change, latest));
        }
        if (hasManyPartitions) {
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
     * Removes rows that are older than a TRUNCATE, until the batch is full.
     *
     * @param from {@link ViewStore#IDS}, or the result of the previous step
     * @return where the next step begins; null after the last
     */
    byte @Nullable [] truncate(Stamp stamp, byte[] from) {
        if (!records.isEmpty()) {
            bytes = maxBytes; // The scan would miss the rows of this batch.
            return from;
        }
        truncation = truncation != null && truncation.hides(stamp) ? truncation : stamp;
        return scan(from, StoreReader.endOf(ViewStore.IDS), entry -> {
            Latest latest = Latest.decode(entry.value());
            if (!latest.stamp().hides(stamp)) {
                remove(latest.key());
            }
        });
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

    private void replace(@Nullable Latest latest, ViewRecord record) {
        if (latest == null || !latest.key().equals(record.key())) {
            if (latest != null) {
                remove(latest.key());
            }
            count(record.key(), 1);
        }
        add(record);
    }

    private void remove(String key) {
        count(key, -1);
        add(ViewRecord.tombstone(key));
    }

    private void count(String key, int change) {
        rows += ViewRecord.isRow(key) ? change : 0;
        unreadableRows += key.startsWith(ViewRecord.UNREADABLE) ? change : 0;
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
            return ViewStore.latest(store, id);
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
