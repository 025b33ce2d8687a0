// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.store;

import org.jspecify.annotations.Nullable;

/** A store cannot be read or written now. */
public final class SortedStoreException extends RuntimeException {

    public enum Kind {
        /** The store is closed, or has not been compared with its log yet. */
        UNAVAILABLE,
        /** The write was not begun, because the disk is nearly full. Reads still work. */
        FULL,
        /** The store must be opened again. */
        FAILED,
        /** The store must be built again. */
        DAMAGED
    }

    private final Kind kind;

    public SortedStoreException(Kind kind, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }
}
