// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.store;

import java.util.List;

/** Keeps the stores of one node by name. Calls may block, and throw {@link SortedStoreException}. */
public interface StoreEngine extends AutoCloseable {

    /** Creates the store if it is missing. */
    SortedStore open(String name);

    List<String> names();

    /** Deletes a store that is not open, if it exists. */
    void delete(String name);

    /** Returns the memory that all stores use outside the heap. Does not block. */
    long memoryBytes();

    @Override
    void close();
}
