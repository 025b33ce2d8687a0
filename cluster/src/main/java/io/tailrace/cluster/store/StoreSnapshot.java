// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.store;

/** A store as it was after one write. It keeps replaced entries on the disk until it is closed. */
public interface StoreSnapshot extends StoreReader, AutoCloseable {

    /** Returns the offset below which the snapshot reflects all records of its log, and from which it reflects none. */
    default long offset() {
        return StorePosition.in(this).offset();
    }

    /** Does not block. */
    @Override
    void close();
}
