// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

/** A text is not a valid schema. The message names the place. */
public sealed class InvalidSchemaException extends IllegalArgumentException permits SchemaTooLargeException {

    public InvalidSchemaException(String message) {
        super(message);
    }

    public InvalidSchemaException(String message, Throwable cause) {
        super(message, cause);
    }
}
