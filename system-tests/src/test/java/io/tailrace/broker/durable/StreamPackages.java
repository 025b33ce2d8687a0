// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.durable;

import io.tailrace.support.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The pinned npm packages of the Durable Streams protocol. */
public final class StreamPackages {

    public static final Path DIR = Path.of("..", "websocket-gateway", "streams", "src", "test", "js")
            .toAbsolutePath()
            .normalize();

    private StreamPackages() {}

    /** Installs the packages if necessary. Test classes run at the same time, and npm first deletes what is there. */
    public static synchronized void install() throws IOException, InterruptedException {
        Path installed = DIR.resolve("node_modules/.package-lock.json");
        if (!Files.exists(installed)
                || Files.getLastModifiedTime(installed)
                                .compareTo(Files.getLastModifiedTime(DIR.resolve("package-lock.json")))
                        < 0) {
            Command.of("npm", "ci", "--silent", "--no-audit", "--no-fund")
                    .in(DIR)
                    .run()
                    .assertSuccess();
        }
    }
}
