// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

/** A record does not match its schema. The message names the field. */
public final class InvalidDataException extends IllegalArgumentException {

    private final String reason;
    private String path = "";

    public InvalidDataException(String reason) {
        this.reason = reason;
    }

    /** Prepends the enclosing field to the error's path, while the exception propagates out of a nested value. */
    InvalidDataException inField(String name) {
        path = JsonText.shortened(name) + (path.isEmpty() || path.startsWith("[") ? "" : ".") + path;
        return this;
    }

    InvalidDataException inItem(long index) {
        return inField("[" + index + "]");
    }

    @Override
    public String getMessage() {
        return path.isEmpty() ? reason : "field '" + path + "': " + reason;
    }

    /** Omits the stack trace, because bad records can arrive by the million and the message names the field. */
    @Override
    public Throwable fillInStackTrace() {
        return this;
    }
}
