// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import static io.tailrace.support.Eventually.TIMEOUT;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.TimeUnit;

/** Commands of the operating system, for things that Java has no API for: networks, mounts, frozen file systems. */
final class Shell {

    private Shell() {}

    /** Runs a command to its end. Throws with its output if it fails. */
    static String run(String... command) {
        try {
            Process process =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            process.getOutputStream().close();
            String output =
                    new String(process.getInputStream().readAllBytes(), java.nio.charset.StandardCharsets.UTF_8);
            if (!process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                process.destroyForcibly();
                throw new IllegalStateException(String.join(" ", command) + " does not end");
            }
            if (process.exitValue() != 0) {
                throw new IllegalStateException(String.join(" ", command) + ": " + output.strip());
            }
            return output;
        } catch (IOException e) {
            throw new UncheckedIOException(String.join(" ", command), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted in " + String.join(" ", command), e);
        }
    }

    static boolean isRoot() {
        return System.getProperty("os.name").equals("Linux")
                && run("id", "-u").strip().equals("0");
    }
}
