// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

/** A schema exceeds its {@link ParseBudget}, or another limit of size. */
public final class SchemaTooLargeException extends InvalidSchemaException {

    SchemaTooLargeException(String message) {
        super(message);
    }
}
