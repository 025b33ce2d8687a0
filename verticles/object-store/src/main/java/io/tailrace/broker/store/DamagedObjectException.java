// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.store;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import org.jspecify.annotations.Nullable;

/** The store has responded, but the object is missing, incomplete or changed. Unlike other failures, a retry does not help. */
public final class DamagedObjectException extends IOException {

    private static final long serialVersionUID = 1L;

    public DamagedObjectException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    public static DamagedObjectException incomplete(String name) {
        return new DamagedObjectException("the object " + name + " is incomplete", null);
    }

    /** Returns true if the object does not exist. */
    public boolean isMissing() {
        return getCause() instanceof NoSuchFileException;
    }

    public DamagedObjectException(String message) {
        super(message);
    }
}
