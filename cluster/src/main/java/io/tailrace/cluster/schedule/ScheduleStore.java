// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.schedule;

import io.tailrace.cluster.metadata.ScheduleTopics;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.store.StoreBatch;
import io.tailrace.cluster.store.StoreReader;
import io.tailrace.cluster.store.StoreSnapshot;
import io.tailrace.cluster.store.StoreUse;
import io.tailrace.protocol.schedule.DueTime;
import io.tailrace.protocol.schedule.ScheduleListing;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.record.internal.DefaultRecord;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the waiting records of a partition sorted by their due times. The store has these entries:
 *
 * <pre>
 *   t, due time, offset   the record
 *   k, key                the store key of that record
 *   h                     the store key of the first record; scans start there, to skip deleted entries
 *   n                     the number of waiting records, and the {@link Clearing} if there is one
 *   i                     the {@link Intent}
 * </pre>
 */
public final class ScheduleStore implements StoreUse {
    /** The end of the year 9999. A record without a valid due time, which 0.6.0 accepts after a downgrade, waits until then. */
    private static final long NEVER_MS = 253_402_300_799_000L;

    private static final byte[] HEAD = {'h'};
    private static final byte[] COUNT = {'n'};
    private static final byte[] INTENT = {'i'};
    private static final byte[] END = timeKey(Long.MAX_VALUE, Long.MAX_VALUE);

    /**
     * A range of store keys without records, behind those that the target refuses. These hold the head back, so scans would
     * otherwise visit the deleted entry of every record that was delivered since. It is stored in the entry of the count.
     * A store that 0.7.0 has written last has no such range.
     *
     * @param until the key of the first record behind {@code from}
     * @param changedOffset no later record of the log has changed an entry before {@code from}
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Clearing(byte[] from, byte[] until, long changedOffset) {

        static @Nullable Clearing in(StoreReader store) {
            byte[] stored = store.get(COUNT);
            if (stored == null || stored.length == Long.BYTES) {
                return null;
            }
            byte[] from = new byte[END.length];
            byte[] until = new byte[END.length];
            ByteBuffer rest =
                    ByteBuffer.wrap(stored).position(Long.BYTES).get(from).get(until);
            return new Clearing(from, until, rest.getLong());
        }

        byte[] encode(long count) {
            return ByteBuffer.allocate(2 * Long.BYTES + 2 * END.length)
                    .putLong(count)
                    .put(from)
                    .put(until)
                    .putLong(changedOffset)
                    .array();
        }
    }

    @Override
    public String name() {
        return "schedules";
    }

    @Override
    public int format() {
        return 1;
    }

    @Override
    public boolean covers(TopicImage topic) {
        return ScheduleTopics.isEnabled(topic.configs());
    }

    @Override
    public int apply(TopicImage topic, List<Record> records, StoreBatch batch) {
        long count = count(batch.get(COUNT));
        NavigableSet<byte[]> added = new TreeSet<>(Arrays::compareUnsigned);
        byte[] firstDeleted = END;
        byte[] bound = null;
        for (Record record : records) {
            if (!record.hasKey()) {
                continue;
            }
            if (Intent.isKey(record.key())) {
                set(batch, INTENT, Utils.toNullableArray(record.value()));
                bound = record.hasValue() ? lowerBound(Utils.toArray(record.value())) : bound;
                continue;
            }
            byte[] name = nameKey(record.key());
            byte[] old = batch.get(name);
            if (old != null) {
                batch.delete(old);
                added.remove(old);
                firstDeleted = min(firstDeleted, old);
                count--;
            }
            byte[] time = record.hasValue() ? timeKey(dueMs(record), record.offset()) : null;
            set(batch, name, time);
            if (time != null) {
                batch.put(time, encode(record));
                added.add(time);
                count++;
            }
        }
        byte[] firstAdded = added.isEmpty() ? END : added.first();
        byte[] head = count == added.size() ? firstAdded : firstRemaining(batch, head(batch.before()), firstAdded);
        batch.put(HEAD, head);
        Clearing clearing = records.isEmpty()
                ? Clearing.in(batch.before())
                : nextClearing(
                        batch,
                        bound,
                        added,
                        min(firstAdded, firstDeleted),
                        records.getLast().offset());
        batch.put(
                COUNT,
                clearing != null && isBefore(head, clearing.from)
                        ? clearing.encode(count)
                        : ByteBuffer.allocate(Long.BYTES).putLong(count).array());
        return records.size();
    }

    /** Returns the key at which an intent's round begins, or null unless it passes refused records. */
    private static byte @Nullable [] lowerBound(byte[] stored) {
        try {
            Intent intent = Intent.decode(stored);
            return intent.fromOffset() > 0 ? timeKey(intent.fromDueMs(), intent.fromOffset()) : null;
        } catch (IllegalArgumentException ofLaterRelease) {
            return null; // The leader reports that when it reads the intent.
        }
    }

    /** @param bound the clearing moves there, unless that would put refused records behind it */
    private static @Nullable Clearing nextClearing(
            StoreBatch batch, byte @Nullable [] bound, NavigableSet<byte[]> added, byte[] firstChanged, long offset) {
        Clearing old = Clearing.in(batch.before());
        byte[] from = old == null ? bound : old.from;
        if (from == null) {
            return null;
        }
        if (bound != null && Arrays.equals(firstRemaining(batch, bound, from), from)) {
            from = bound;
        }
        boolean isChanged = old == null || !Arrays.equals(from, old.from) || isBefore(firstChanged, from);
        byte[] until = firstRemaining(batch, from, Objects.requireNonNullElse(added.ceiling(from), END));
        return new Clearing(from, until, old == null || isChanged ? offset : old.changedOffset);
    }

    /** Returns false if no record at or after this offset of the log has added or removed a schedule among the refused ones. */
    static boolean mayHaveChanged(StoreSnapshot store, RefusedSchedules refused, long sinceOffset) {
        Clearing clearing = Clearing.in(store);
        return store.offset() != sinceOffset
                && (clearing == null
                        || isBefore(clearing.from, timeKey(refused.nextDueMs(), refused.nextOffset()))
                        || clearing.changedOffset >= sinceOffset);
    }

    private static void set(StoreBatch batch, byte[] key, byte @Nullable [] value) {
        if (value == null) {
            batch.delete(key);
        } else {
            batch.put(key, value);
        }
    }

    /** Returns the first earlier entry of a range that the batch keeps, or else {@code until}. */
    private static byte[] firstRemaining(StoreBatch batch, byte[] from, byte[] until) {
        byte[] first = find(batch.before(), from, until, entry -> batch.get(entry.key()) != null);
        return first == null ? until : first;
    }

    /** Returns the key of the first record of a range that passes the test. It skips the parts that are known to have none. */
    private static byte @Nullable [] find(
            StoreReader store, byte[] from, byte[] until, Predicate<StoreReader.Cursor> test) {
        byte[] start = max(from, head(store));
        Clearing clearing = Clearing.in(store);
        if (clearing == null) {
            return findWithin(store, start, until, test);
        }
        byte[] before = findWithin(store, start, min(until, clearing.from), test);
        return before != null ? before : findWithin(store, max(start, clearing.until), until, test);
    }

    private static byte @Nullable [] findWithin(
            StoreReader store, byte[] from, byte[] until, Predicate<StoreReader.Cursor> test) {
        if (isBefore(from, until)) {
            try (StoreReader.Cursor entry = store.scan(from, until, false)) {
                while (entry.next()) {
                    if (test.test(entry)) {
                        return entry.key();
                    }
                }
            }
        }
        return null;
    }

    private static boolean isBefore(byte[] key, byte[] other) {
        return Arrays.compareUnsigned(key, other) < 0;
    }

    private static byte[] min(byte[] key, byte[] other) {
        return isBefore(key, other) ? key : other;
    }

    private static byte[] max(byte[] key, byte[] other) {
        return isBefore(key, other) ? other : key;
    }

    private static long dueMs(Record record) {
        try {
            return Math.min(NEVER_MS, DueTime.of(record.headers(), record.timestamp()));
        } catch (IllegalArgumentException unchecked) {
            return NEVER_MS;
        }
    }

    public static long count(StoreReader store) {
        return count(store.get(COUNT));
    }

    private static long count(byte @Nullable [] stored) {
        return stored == null ? 0 : ByteBuffer.wrap(stored).getLong();
    }

    /** Returns the earliest due time, or {@link Long#MAX_VALUE}. */
    public static long nextDueMs(StoreReader store) {
        return ByteBuffer.wrap(head(store)).getLong(1);
    }

    /** Returns the earliest due time behind the refused schedules, or {@link Long#MAX_VALUE}. */
    public static long nextDueMs(StoreReader store, RefusedSchedules refused) {
        if (refused.count() == 0) {
            return nextDueMs(store);
        }
        byte[] next = find(store, timeKey(refused.nextDueMs(), refused.nextOffset()), END, any -> true);
        return next == null ? Long.MAX_VALUE : ByteBuffer.wrap(next).getLong(1);
    }

    public static @Nullable Intent intent(StoreReader store) {
        byte[] stored = store.get(INTENT);
        return stored == null ? null : Intent.decode(stored);
    }

    /** Returns the schedules that have been neither replaced nor deleted. */
    public static List<Waiting> stillWaiting(StoreReader store, List<Waiting> schedules) {
        return schedules.stream()
                .filter(it -> store.get(timeKey(it.dueMs(), it.offset())) != null)
                .toList();
    }

    /** Visits the schedules from a due time and offset up to a due time, in order, until the visitor returns false. */
    static void scan(StoreReader store, long fromMs, long fromOffset, long lastMs, Predicate<Waiting> visitor) {
        find(
                store,
                timeKey(fromMs, fromOffset),
                timeKey(lastMs, Long.MAX_VALUE),
                entry -> !visitor.test(decode(entry.key(), entry.value())));
    }

    /** @param refusal returns why the target refuses a schedule */
    public static List<ScheduleListing.Item> list(
            StoreReader store, ScheduleListing.ListSchedules query, Function<Waiting, Optional<String>> refusal) {
        List<ScheduleListing.Item> items = new ArrayList<>();
        if (query.key().isEmpty()) {
            scan(
                    store,
                    query.fromMs(),
                    query.fromOffset(),
                    NEVER_MS,
                    it -> items.add(item(query, it, refusal)) && items.size() < ScheduleListing.MAX_ITEMS);
        } else {
            byte[] time = store.get(nameKey(query.key().get()));
            if (time != null) {
                items.add(item(query, decode(time, Objects.requireNonNull(store.get(time))), refusal));
            }
        }
        return items;
    }

    /** Copies the key and the start of the value, so that the item does not hold the whole record. */
    private static ScheduleListing.Item item(
            ScheduleListing.ListSchedules query, Waiting it, Function<Waiting, Optional<String>> refusal) {
        ByteBuffer value = it.record().value();
        return new ScheduleListing.Item(
                query.partition(),
                it.offset(),
                it.dueMs(),
                ByteBuffer.wrap(Utils.toArray(it.key())),
                ByteBuffer.wrap(Utils.toArray(value, Math.min(value.remaining(), ScheduleListing.MAX_VALUE_BYTES))),
                value.remaining(),
                refusal.apply(it));
    }

    private static byte[] head(StoreReader store) {
        return Objects.requireNonNullElse(store.get(HEAD), END);
    }

    private static byte[] timeKey(long dueMs, long offset) {
        return ByteBuffer.allocate(1 + 2 * Long.BYTES)
                .put((byte) 't')
                .putLong(dueMs)
                .putLong(offset)
                .array();
    }

    private static byte[] nameKey(ByteBuffer key) {
        return ByteBuffer.allocate(1 + key.remaining())
                .put((byte) 'k')
                .put(key.duplicate())
                .array();
    }

    /** Uses Kafka's format, with the timestamp in place of its delta. That makes it longer than in any batch. */
    private static byte[] encode(Record record) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(record.sizeInBytes() + Long.BYTES);
        try {
            DefaultRecord.writeTo(
                    new DataOutputStream(bytes), 0, record.timestamp(), record.key(), record.value(), record.headers());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    private static Waiting decode(byte[] timeKey, byte[] value) {
        ByteBuffer time = ByteBuffer.wrap(timeKey);
        Record record = DefaultRecord.readFrom(ByteBuffer.wrap(value), 0, 0, RecordBatch.NO_SEQUENCE, null);
        return new Waiting(time.getLong(1), time.getLong(1 + Long.BYTES), new SimpleRecord(record), value.length);
    }
}
