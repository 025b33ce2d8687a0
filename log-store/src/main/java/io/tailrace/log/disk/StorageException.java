// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.disk;

import java.io.Serial;

/** Thrown when the device or file system fails, or returns corrupt data. */
public final class StorageException extends RuntimeException {

    @Serial
    private static final long serialVersionUID = 1L;

    /** The kind of failure. {@link #NO_SPACE} and {@link #NOT_FOUND} do not indicate a faulty device. */
    public enum Kind {
        /** The file system or the quota is full. */
        NO_SPACE,
        /** The file or directory does not exist. */
        NOT_FOUND,
        /** Stored data failed validation. */
        CORRUPT,
        /** Any other failure. The device must not be written again. */
        IO
    }

    private final Kind kind;

    public StorageException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    public StorageException(Kind kind, String message, Throwable cause) {
        super(message, cause);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }
}
