// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.store;

/** A store as it was after one write. It keeps replaced entries on the disk until it is closed. */
public interface StoreSnapshot extends StoreReader, AutoCloseable {

    /** Returns the next offset to apply. A reader that does not wait for the end of the log must check {@link StorePosition#consistentFrom}. */
    default long offset() {
        return StorePosition.in(this).offset();
    }

    /** Does not block. */
    @Override
    void close();
}
