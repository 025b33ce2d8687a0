// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * A fast path for {@code start} followed only by simple option and value pairs.
 *
 * <p>It exists beside picocli for speed. The JVM's archive cannot hold picocli's classes, and the JVM creates proxies
 * for its annotations at each start. That was a quarter of the cost of a start. All other command lines, including help
 * and mistakes, go to picocli, so only one place explains usage.
 */
public final class PlainStart {

    private PlainStart() {}

    /** Starts a node and blocks until it is stopped. Returns the exit code, or nothing if the words are not a plain start. */
    public static OptionalInt run(String[] words) {
        Optional<ConfigOptions> options = read(words);
        if (options.isEmpty()) {
            return OptionalInt.empty();
        }
        try {
            return OptionalInt.of(new StartCommand(options.get()).call());
        } catch (Exception failure) {
            return OptionalInt.of(Failures.handle(failure, words[0]));
        }
    }

    /** Returns the options as picocli would parse them, or empty if the fast path does not apply. */
    static Optional<ConfigOptions> read(String... words) {
        if (words.length % 2 == 0 || !words[0].equals("start")) {
            return Optional.empty();
        }
        @Nullable Path file = null;
        Map<String, String> overrides = new LinkedHashMap<>();
        for (int i = 1; i < words.length; i += 2) {
            String value = words[i + 1];
            if (!isPlain(value)) {
                return Optional.empty();
            }
            switch (words[i]) {
                case "-c", "--config" -> {
                    if (file != null) {
                        return Optional.empty(); // picocli reports the repeated option
                    }
                    file = Path.of(value);
                }
                case "-o", "--override" -> {
                    int equals = value.indexOf('=');
                    if (equals <= 0) {
                        return Optional.empty();
                    }
                    overrides.put(value.substring(0, equals), value.substring(equals + 1));
                }
                default -> {
                    return Optional.empty();
                }
            }
        }
        return Optional.of(new ConfigOptions(file, overrides));
    }

    /** Returns true if the value is not an option, an argument file or a quoted string. */
    private static boolean isPlain(String value) {
        return !value.isEmpty() && "-@\"'".indexOf(value.charAt(0)) < 0;
    }
}
