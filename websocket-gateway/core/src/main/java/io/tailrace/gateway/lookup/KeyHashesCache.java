// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.lookup;

import io.tailrace.cluster.memory.MemoryAccount;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/** Caches the {@link KeyHashes} of tables at nodes of 0.6.0, which send a set again if it was evicted. Thread-safe. */
final class KeyHashesCache {

    private final SequencedMap<Long, KeyHashes> received = new LinkedHashMap<>(16, 0.75f, true);
    private final MemoryAccount memory;

    KeyHashesCache(MemoryAccount memory) {
        this.memory = memory;
        memory.onExcess(this::shrink);
    }

    private synchronized void shrink() {
        while (memory.isOverLimit() && !received.isEmpty()) {
            memory.add(-received.pollFirstEntry().getValue().heapBytes());
        }
    }

    /** Replaces references by their sets. Returns null if one is unknown. */
    synchronized @Nullable List<KeyHashes> resolve(List<KeyHashes> sets) {
        List<KeyHashes> result = new ArrayList<>();
        for (KeyHashes set : sets) {
            KeyHashes whole = received.getOrDefault(set.id(), set);
            if (whole.isReference()) {
                return null;
            }
            if (set.id() != 0 && received.put(set.id(), whole) == null) {
                memory.add(whole.heapBytes());
            }
            shrink();
            result.add(whole);
        }
        return result;
    }
}
