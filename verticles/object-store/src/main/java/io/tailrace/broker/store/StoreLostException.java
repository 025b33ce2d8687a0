// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.store;

import java.io.IOException;
import java.nio.file.Path;

/** A folder that was in use has disappeared, as it does when its file system is unmounted. */
public final class StoreLostException extends IOException {

    private static final long serialVersionUID = 1L;

    StoreLostException(Path folder) {
        super(folder + " has disappeared. Mount its file system again.");
    }
}
