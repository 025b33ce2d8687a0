// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import io.tailrace.gateway.lookup.KeyHashes;
import io.tailrace.gateway.session.Filter;
import io.tailrace.gateway.wire.KeyIndex;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The keys and prefixes that a table has for its readers. Ranges are numbered as they are added, and each partition loads
 * those of one {@link Kind} in that order. So a range needs no state for each partition.
 */
final class KeyRanges {
    /** A range, its entries in three collections, and its hash. */
    private static final int RANGE_BYTES = 320;

    private static final int MIN_UNCACHED = 64;

    /** The range of a filter without keys. Unlike the empty prefix, it has the records without a key. */
    private static final KeyIndex.Entry EVERYTHING = new KeyIndex.Entry(ByteBuffer.allocate(0), false);

    /** Keys and prefixes are loaded separately, because a prefix can need a long scan. */
    enum Kind {
        KEY,
        PREFIX
    }

    static final class KeyRange {
        /** The key or prefix in the form of {@link RowKeys}. */
        final KeyIndex.Entry entry;

        final long number;
        private int readers;
        private long releasedMs;

        private KeyRange(KeyIndex.Entry entry, long number) {
            this.entry = entry;
            this.number = number;
        }

        Kind kind() {
            return entry.isWhole() ? Kind.KEY : Kind.PREFIX;
        }
    }

    private final Rows rows;
    private final KeyIndex<KeyRange> byKey = new KeyIndex<>();
    private final NavigableMap<Long, KeyRange> keys = new TreeMap<>();
    private final NavigableMap<Long, KeyRange> prefixes = new TreeMap<>();
    private final SequencedSet<KeyRange> unused = new LinkedHashSet<>();
    private final Map<Kind, Long> servedUpTo = new EnumMap<>(Kind.class);
    private long last;

    /** The hashes of the ranges up to {@link #cachedUpTo}, which leaders cache. Newer ranges travel with each read. */
    private List<KeyHashes> cached = List.of();

    private long cachedUpTo;
    private int changesSinceCached;
    private @Nullable List<KeyHashes> hashes;

    KeyRanges(Rows rows) {
        this.rows = rows;
    }

    /** Returns the keys and prefixes of a filter in the form of {@link RowKeys}. */
    static List<KeyIndex.Entry> entries(Filter filter) {
        return filter.restrictsKey()
                ? KeyIndex.entries(filter).stream()
                        .map(it -> new KeyIndex.Entry(ByteBuffer.wrap(RowKeys.of(it.text())), it.isWhole()))
                        .toList()
                : List.of(EVERYTHING);
    }

    /** Returns the keys or prefixes as records have them. */
    static List<ByteBuffer> originals(Collection<KeyRange> ranges) {
        return ranges.stream()
                .map(it -> RowKeys.original(it.entry.text().array()))
                .filter(Objects::nonNull)
                .toList();
    }

    List<KeyRange> acquire(Filter filter) {
        List<KeyRange> acquired = new ArrayList<>();
        for (KeyIndex.Entry entry : entries(filter)) {
            KeyRange range = byKey.computeIfAbsent(entry, first -> new KeyRange(entry, ++last));
            if (of(range.kind()).put(range.number, range) == null) {
                onChange(RANGE_BYTES + entry.text().remaining());
            }
            range.readers++;
            unused.remove(range);
            acquired.add(range);
        }
        return List.copyOf(acquired);
    }

    void release(List<KeyRange> ranges, long nowMs) {
        for (KeyRange range : ranges) {
            if (--range.readers == 0) {
                range.releasedMs = nowMs;
                unused.add(range);
            }
        }
    }

    /** Removes and returns a range that has had no reader since this time; null if there is none. */
    @Nullable
    KeyRange pollUnused(long sinceMs) {
        if (unused.isEmpty() || unused.getFirst().releasedMs > sinceMs) {
            return null;
        }
        KeyRange range = unused.removeFirst();
        byKey.remove(range.entry);
        of(range.kind()).remove(range.number);
        onChange(-RANGE_BYTES - range.entry.text().remaining());
        // A removed key may be a busy one, so it must not stay among the cached hashes.
        changesSinceCached += range.number <= cachedUpTo ? maxUncached() : 0;
        return range;
    }

    private void onChange(long heapBytes) {
        rows.charge(heapBytes);
        changesSinceCached++;
        hashes = null;
    }

    NavigableMap<Long, KeyRange> of(Kind kind) {
        return kind == Kind.KEY ? keys : prefixes;
    }

    long last() {
        return last;
    }

    boolean isEmpty() {
        return keys.isEmpty() && prefixes.isEmpty();
    }

    boolean hasUnused() {
        return !unused.isEmpty();
    }

    /** Notes that a reader gets the rows of these ranges from now on. */
    void serve(List<KeyRange> ranges) {
        ranges.forEach(range -> servedUpTo.merge(range.kind(), range.number, Math::max));
    }

    long servedUpTo(Kind kind) {
        return servedUpTo.getOrDefault(kind, 0L);
    }

    boolean hasUnserved() {
        return keys.higherKey(servedUpTo(Kind.KEY)) != null || prefixes.higherKey(servedUpTo(Kind.PREFIX)) != null;
    }

    /** Returns true if a range that contains the key passes the test. */
    boolean covers(byte[] key, Predicate<KeyRange> test) {
        ByteBuffer wrapped = ByteBuffer.wrap(key);
        for (int length : byKey.lengths()) {
            KeyRange prefix = byKey.of(wrapped, length);
            if (prefix != null && test.test(prefix)) {
                return true;
            }
        }
        KeyRange whole = byKey.of(wrapped);
        return whole != null && test.test(whole);
    }

    /** Returns the selection of keys for a read. */
    List<KeyHashes> hashes() {
        if (byKey.get(EVERYTHING) != null) {
            return List.of();
        }
        if (hashes == null) {
            if (changesSinceCached > maxUncached()) {
                cached = isEmpty()
                        ? List.of()
                        : List.of(hashesAfter(0, ThreadLocalRandom.current().nextLong() | 1));
                cachedUpTo = last;
                changesSinceCached = 0;
            }
            hashes = Stream.concat(cached.stream(), Stream.of(hashesAfter(cachedUpTo, 0)))
                    .toList();
        }
        return hashes;
    }

    /** The square root balances the bytes that each read carries against those of sending all hashes again. */
    private int maxUncached() {
        return Math.max(MIN_UNCACHED, (int) Math.sqrt(keys.size() + prefixes.size()));
    }

    private KeyHashes hashesAfter(long number, long id) {
        return KeyHashes.of(
                id,
                originals(keys.tailMap(number, false).values()),
                originals(prefixes.tailMap(number, false).values()));
    }
}
