// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds a Java for the broker, which needs a newer one than the clients do. */
final class NodeJava {

    private static final int MIN_VERSION = 21;
    private static final String VARIABLE = "TAILRACE_JAVA_HOME";
    private static final Pattern VERSION = Pattern.compile("(?m)^JAVA_VERSION=\"(\\d{1,4})");

    private NodeJava() {}

    /** @throws UnsupportedOperationException if this JVM is too old to run the broker's classes itself */
    static void requireInProcess() {
        if (Runtime.version().feature() < MIN_VERSION) {
            throw new UnsupportedOperationException("InMemoryBroker needs Java " + MIN_VERSION
                    + " or newer. Run the tests on a newer JDK, or use RunningNode");
        }
    }

    /** Returns the home that the variable names, else this JVM's, else that of the newest JDK installed beside it. */
    static Path home() {
        String named = System.getenv(VARIABLE);
        if (named != null && !named.isEmpty()) {
            return Path.of(named);
        }
        Path own = Path.of(System.getProperty("java.home"));
        return Runtime.version().feature() >= MIN_VERSION
                ? own
                : newestIn(own.resolve("..").normalize());
    }

    static Path newestIn(Path folder) {
        try (Stream<Path> homes = Files.list(folder)) {
            return homes.filter(home -> version(home) >= MIN_VERSION)
                    .max(Comparator.comparingInt(NodeJava::version))
                    .orElseThrow(
                            () -> new IllegalStateException("a node needs Java %d or newer, and %s has none: set %s"
                                    .formatted(MIN_VERSION, folder, VARIABLE)));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot look for a newer Java in " + folder + ": set " + VARIABLE, e);
        }
    }

    private static int version(Path home) {
        try {
            Matcher version = VERSION.matcher(Files.readString(home.resolve("release")));
            return version.find() ? Integer.parseInt(version.group(1)) : 0;
        } catch (IOException noJava) {
            return 0;
        }
    }
}
