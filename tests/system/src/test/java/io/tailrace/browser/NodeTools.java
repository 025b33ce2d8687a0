// SPDX-License-Identifier: Apache-2.0
package io.tailrace.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.Golden;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** Programs of Node that tests use: npm, and the packages that are pinned beside the checks of the browser's client. */
public final class NodeTools {

    private static final Path CHECKS = Golden.REPOSITORY.resolve("websocket-gateway/src/test/js");

    private NodeTools() {}

    /** A file of a package; all of them are installed if they are not. */
    public static synchronized Path file(String name) throws Exception {
        Path packages = CHECKS.resolve("node_modules");
        if (!Files.exists(packages.resolve(name))) {
            run(CHECKS, "npm", "ci", "--silent", "--no-audit", "--no-fund");
        }
        return packages.resolve(name);
    }

    /** Runs a program that must succeed, and returns its output. */
    static String run(Path folder, String... command) throws Exception {
        Process process = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .start();
        String told = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor(200, TimeUnit.SECONDS)).isTrue();
        assertThat(process.exitValue()).as(told).isZero();
        return told;
    }
}
