// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.durable;

import io.tailrace.support.Command;
import io.tailrace.support.Golden;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** The pinned npm and Python packages of the Durable Streams protocol. */
public final class StreamPackages {

    public static final Path DIR = Golden.REPOSITORY.resolve("websocket-gateway/durable-streams/src/test/js");

    private static final Path PYTHON = Path.of("target", "durable-streams").toAbsolutePath();
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    private StreamPackages() {}

    /** Returns the first fenced block of the guide that contains the text. */
    public static String example(String text) throws IOException {
        return Pattern.compile("(?ms)^```\\w+\n(.*?)^```$")
                .matcher(Files.readString(Golden.REPOSITORY.resolve("docs/guides/durable-streams.md")))
                .results()
                .map(block -> block.group(1))
                .filter(block -> block.contains(text))
                .findFirst()
                .orElseThrow();
    }

    /** Runs a check of {@code packages.js} against a node. */
    static void check(String name, int port, String... tokens) throws IOException, InterruptedException {
        install();
        List<String> words = new ArrayList<>(List.of("node", "packages.js", name, "http://127.0.0.1:" + port));
        words.addAll(List.of(tokens));
        Command.of(words).in(DIR).timeout(TIMEOUT).run().assertSuccess();
    }

    /** Checks that the Python client reads a stream of the numbers from 0 in one call. */
    static void readWithPython(String url, int count) throws IOException, InterruptedException {
        Command.of(python(), DIR.resolveSibling("python/read_whole.py").toString(), url, Integer.toString(count))
                .timeout(TIMEOUT)
                .run()
                .assertSuccess();
    }

    /** Returns an interpreter that has the Python client. */
    static synchronized String python() throws IOException, InterruptedException {
        if (!Files.exists(PYTHON)) {
            Command.of("python3", "-m", "venv", PYTHON.toString())
                    .timeout(TIMEOUT)
                    .run()
                    .assertSuccess();
        }
        Command.of(PYTHON + "/bin/pip", "install", "-q", "durable-streams==0.1.0")
                .timeout(TIMEOUT)
                .run()
                .assertSuccess();
        return PYTHON + "/bin/python";
    }

    /** Installs the packages if necessary. Test classes run at the same time, and npm first deletes the installed ones. */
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
