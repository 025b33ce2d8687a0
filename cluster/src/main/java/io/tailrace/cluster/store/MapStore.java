// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.store;

import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A store on the heap, for models and the simulation. Each write copies it. Only its snapshots are thread-safe. */
public final class MapStore implements SortedStore {

    private NavigableMap<byte[], byte[]> entries = new TreeMap<>(Arrays::compareUnsigned);

    /** Returns an independent store with the same entries. */
    public MapStore copy() {
        MapStore copy = new MapStore();
        copy.entries = entries;
        return copy;
    }

    @Override
    public StoreSnapshot snapshot() {
        return new MapSnapshot(entries);
    }

    @Override
    public void write(StoreBatch batch) {
        NavigableMap<byte[], byte[]> next = new TreeMap<>(entries);
        batch.forEach(next::put, next::remove);
        entries = next;
    }

    @Override
    public void purge() {}

    @Override
    public long sizeBytes() {
        return entries.entrySet().stream()
                .mapToLong(it -> (long) it.getKey().length + it.getValue().length)
                .sum();
    }

    @Override
    public void close() {}

    private record MapSnapshot(NavigableMap<byte[], byte[]> entries) implements StoreSnapshot {

        @Override
        public byte @Nullable [] get(byte[] key) {
            return entries.get(key);
        }

        @Override
        public StoreReader.Cursor scan(byte[] from, byte[] until, boolean isDescending) {
            NavigableMap<byte[], byte[]> range =
                    entries.subMap(from, true, Arrays.compareUnsigned(from, until) < 0 ? until : from, false);
            return new MapCursor(
                    (isDescending ? range.descendingMap() : range).entrySet().iterator());
        }

        @Override
        public void close() {}
    }

    private static final class MapCursor implements StoreReader.Cursor {
        private final Iterator<Map.Entry<byte[], byte[]>> rest;
        private Map.@Nullable Entry<byte[], byte[]> current;

        MapCursor(Iterator<Map.Entry<byte[], byte[]>> rest) {
            this.rest = rest;
        }

        @Override
        public boolean next() {
            current = rest.hasNext() ? rest.next() : null;
            return current != null;
        }

        @Override
        public byte[] key() {
            return Objects.requireNonNull(current).getKey();
        }

        @Override
        public byte[] value() {
            return Objects.requireNonNull(current).getValue();
        }

        @Override
        public void close() {}
    }
}
