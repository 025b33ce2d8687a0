// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import java.util.Arrays;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The first rows of a selection in its order. It keeps only their ranks, and those of some <i>spares</i> that follow them.
 * When the spares run out, its owner offers all matching rows again.
 */
final class Window {
    /** A rank, the header of its array, and its entries in two trees. */
    private static final int RANK_BYTES = 128;

    private static final int MAX_SPARES = 4096;

    private final int limit;
    private final Rows rows;
    private final Consumer<byte[]> onChange;
    private final NavigableMap<byte[], Rank> byKey = new TreeMap<>(Arrays::compareUnsigned);
    private final NavigableSet<Rank> shown = new TreeSet<>();
    private final NavigableSet<Rank> spares = new TreeSet<>();

    /** The window has every offered row before this rank; null if it has all of them. */
    private @Nullable Rank bound;

    private int maxSpares;
    private long heapBytes;

    /** @param onChange receives the keys that enter or leave the shown rows, or change within them */
    Window(int limit, Rows rows, Consumer<byte[]> onChange) {
        this.limit = limit;
        this.rows = rows;
        this.onChange = onChange;
        this.maxSpares = 1 + limit / 4;
    }

    /** Adds a matching row, unless the window has its key. It is not shown before {@link #settle}. */
    void offer(Rank rank) {
        if (isBeforeBound(rank) && byKey.putIfAbsent(rank.key, rank) == null) {
            charge(RANK_BYTES + rank.valueBytes());
            spares.add(rank);
            if (byKey.size() > limit + maxSpares) {
                Rank last = shown.isEmpty() || shown.last().compareTo(spares.last()) < 0 ? spares.last() : shown.last();
                remove(last.key);
                bound = last;
            }
        }
    }

    private boolean isBeforeBound(Rank rank) {
        return bound == null || rank.compareTo(bound) < 0;
    }

    void remove(byte[] key) {
        Rank rank = byKey.remove(key);
        if (rank != null) {
            charge(-RANK_BYTES - rank.valueBytes());
            if (shown.remove(rank)) {
                onChange.accept(key);
            } else {
                spares.remove(rank);
            }
        }
    }

    /** Shows the first of the offered rows. Returns false if a row that the window has dropped may be among them. */
    boolean settle() {
        while (!spares.isEmpty() && (shown.size() < limit || spares.first().compareTo(shown.last()) < 0)) {
            move(spares.removeFirst(), shown);
            if (shown.size() > limit) {
                move(shown.removeLast(), spares);
            }
        }
        return shown.size() == limit || bound == null;
    }

    private void move(Rank rank, NavigableSet<Rank> to) {
        to.add(rank);
        onChange.accept(rank.key);
    }

    /** Prepares for all rows to be offered again. More spares make that rare for a queue, whose first rows keep leaving. */
    void reopen() {
        bound = null;
        maxSpares = Math.min(MAX_SPARES, 2 * maxSpares);
    }

    /** Returns the rank of a shown row, and otherwise null. */
    @Nullable
    Rank shown(byte[] key) {
        Rank rank = byKey.get(key);
        return rank != null && !shown.isEmpty() && rank.compareTo(shown.last()) <= 0 ? rank : null;
    }

    /** Returns the keys of the shown rows and the spares in the order of keys, from the first or after this one. */
    Iterable<byte[]> keysAfter(byte @Nullable [] key) {
        return key == null ? byKey.keySet() : byKey.tailMap(key, false).keySet();
    }

    long heapBytes() {
        return heapBytes;
    }

    void clear() {
        byKey.clear();
        shown.clear();
        spares.clear();
        charge(-heapBytes);
    }

    private void charge(long bytes) {
        heapBytes += bytes;
        rows.chargeWindow(bytes);
    }
}
