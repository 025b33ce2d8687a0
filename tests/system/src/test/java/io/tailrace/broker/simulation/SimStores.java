// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.cluster.store.MapStore;
import io.tailrace.cluster.store.SortedStore;
import io.tailrace.cluster.store.StoreEngine;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The sorted stores of one machine. They survive its processes, and a loss of power undoes their last writes. */
final class SimStores implements StoreEngine {

    private final Map<String, MapStore> stores = new TreeMap<>();
    private final Map<String, MapStore> durable = new TreeMap<>();

    @Override
    public SortedStore open(String name) {
        MapStore store = stores.computeIfAbsent(name, first -> new MapStore());
        durable.put(name, store.copy());
        return store;
    }

    void losePower() {
        durable.forEach((name, store) -> stores.put(name, store.copy()));
    }

    @Override
    public List<String> names() {
        return List.copyOf(stores.keySet());
    }

    @Override
    public void delete(String name) {
        stores.remove(name);
        durable.remove(name);
    }

    @Override
    public long memoryBytes() {
        return 0;
    }

    @Override
    public void close() {}
}
