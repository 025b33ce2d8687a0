// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.coordinator;

import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongBiFunction;
import org.jspecify.annotations.Nullable;

/**
 * A map whose changes can be rolled back through an {@link UndoJournal}. Values must be immutable, or journal their own
 * changes.
 */
public final class JournaledMap<K, V> {

    private final UndoJournal journal;
    private final Map<K, V> entries = new LinkedHashMap<>();

    private final ToLongBiFunction<K, V> weigher;

    public JournaledMap(UndoJournal journal) {
        this(journal, (key, value) -> 0);
    }

    /**
     * Creates a map whose entries count towards {@link PartitionCoordinator#heapBytes} until they are removed.
     *
     * @param weigher estimates the heap of an entry, always with the same result
     */
    public JournaledMap(UndoJournal journal, ToLongBiFunction<K, V> weigher) {
        this.journal = journal;
        this.weigher = weigher;
    }

    public @Nullable V get(K key) {
        return entries.get(key);
    }

    public @Nullable V put(K key, V value) {
        V former = set(key, value);
        if (journal.recording()) {
            journal.note(() -> set(key, former));
        }
        return former;
    }

    public @Nullable V remove(K key) {
        V former = set(key, null);
        if (former != null && journal.recording()) {
            journal.note(() -> set(key, former));
        }
        return former;
    }

    private @Nullable V set(K key, @Nullable V value) {
        V former = value == null ? entries.remove(key) : entries.put(key, value);
        journal.addHeapBytes(weight(key, value) - weight(key, former));
        return former;
    }

    private long weight(K key, @Nullable V value) {
        return value == null ? 0 : weigher.applyAsLong(key, value);
    }

    public boolean containsKey(K key) {
        return entries.containsKey(key);
    }

    public int size() {
        return entries.size();
    }

    public boolean isEmpty() {
        return entries.isEmpty();
    }

    /** Returns a view in unspecified order. Sort it before it goes into a response. */
    public Collection<V> values() {
        return Collections.unmodifiableCollection(entries.values());
    }

    /** Returns a view in unspecified order. */
    public Set<K> keys() {
        return Collections.unmodifiableSet(entries.keySet());
    }

    /** Returns a read-only view in unspecified order. */
    public Map<K, V> asMap() {
        return Collections.unmodifiableMap(entries);
    }

    @Override
    public String toString() {
        return entries.toString();
    }
}
