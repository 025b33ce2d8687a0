// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.plan;

import java.util.List;

/** A cluster file cannot be applied as it is. Nothing has changed, and a retry would fail again. */
public final class InvalidFileException extends RuntimeException {

    /** @param errors each begins with the file and its line */
    public InvalidFileException(List<String> errors) {
        super(String.join("\n", errors), null, false, false);
    }
}
