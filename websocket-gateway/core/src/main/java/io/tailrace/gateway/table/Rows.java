// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import io.tailrace.gateway.wire.KeyIndex;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The keys of a table, in order. Each key has a chain of versions, one for each partition that has the key. The first is
 * current, and the others take its place if the log loses it.
 */
final class Rows {
    /** Receives each change of a key's current version. */
    interface Listener {
        void changed(byte[] key, @Nullable Version before, @Nullable Version after);
    }

    private final NavigableMap<byte[], Version> current = new TreeMap<>(Arrays::compareUnsigned);
    private final TableMemory memory;
    private final Listener listener;
    private long heapBytes;
    private long hidingTombstones;

    Rows(TableMemory memory, Listener listener) {
        this.memory = memory;
        this.listener = listener;
    }

    @Nullable
    Version get(byte[] key) {
        return current.get(key);
    }

    Collection<Version> from(byte[] key, boolean inclusive) {
        return current.tailMap(key, inclusive).values();
    }

    @Nullable
    Version get(byte[] key, int partition) {
        Version version = current.get(key);
        while (version != null && version.partition != partition) {
            version = version.hidden;
        }
        return version;
    }

    /** Returns the versions of a key or prefix, including the hidden ones. */
    List<Version> within(KeyIndex.Entry range) {
        List<Version> versions = new ArrayList<>();
        for (Version first : from(range.text().array(), true)) {
            if (!RowKeys.contains(range, first.key)) {
                break;
            }
            for (Version version = first; version != null; version = version.hidden) {
                versions.add(version);
            }
        }
        return versions;
    }

    /** Sets or removes the version of a key in one partition, and returns the one that was there. */
    @Nullable
    Version replace(byte[] key, int partition, @Nullable Version added) {
        Version before = added == null ? current.get(key) : current.put(key, added);
        if (added != null && before != null) {
            added.key = before.key;
        }
        hidingTombstones -= hashIfHiding(before);
        Version replaced = null;
        Version first = added;
        for (Version version = before; version != null; ) {
            Version following = version.hidden;
            version.hidden = null;
            if (version.partition == partition) {
                replaced = version;
            } else if (first == null || version.hides(first)) {
                version.hidden = first;
                first = version;
            } else {
                version.hidden = first.hidden;
                first.hidden = version;
            }
            version = following;
        }
        if (first == null) {
            current.remove(key);
        } else if (!first.equals(added)) {
            current.put(key, first);
        }
        hidingTombstones += hashIfHiding(first);
        charge((added == null ? 0 : added.heapBytes()) - (replaced == null ? 0 : replaced.heapBytes()));
        if (!Objects.equals(before, first)) {
            listener.changed(key, before, first);
        }
        return replaced;
    }

    private static long hashIfHiding(@Nullable Version version) {
        return version != null && version.isTombstone && version.hidden != null
                ? TableToken.hash(version.partition, ~version.offset)
                : 0;
    }

    /** Returns a hash of the tombstones whose expiry would uncover a record of another partition; 0 if there are none. */
    long hidingTombstones() {
        return hidingTombstones;
    }

    void charge(long bytes) {
        heapBytes += bytes;
        memory.rowBytes += bytes;
    }

    long heapBytes() {
        return heapBytes;
    }

    void clear() {
        current.clear();
        charge(-heapBytes);
    }
}
