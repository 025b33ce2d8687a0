// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.lookup;

import io.tailrace.cluster.memory.MemoryAccount;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedMap;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;

/** Caches large {@link KeyHashes}, so that requests need not repeat them. Sender and receiver may evict at any time. Thread-safe. */
final class KeyHashesCache {
    private static final int MAX_SENT = 4096;

    private record Sent(int node, long id) {}

    private final SequencedSet<Sent> sent = new LinkedHashSet<>();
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

    /** Replaces the sets that the node was sent before by references. */
    synchronized List<KeyHashes> abbreviate(int node, List<KeyHashes> sets) {
        List<KeyHashes> result = new ArrayList<>();
        for (KeyHashes set : sets) {
            result.add(set.id() == 0 || sent.add(new Sent(node, set.id())) ? set : set.reference());
        }
        while (sent.size() > MAX_SENT) {
            sent.removeFirst();
        }
        return result;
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
