// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.kafkatools;

import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Maps the files in Kafka's {@code config} directory, which tutorials refer to, to their equivalents in {@code conf}.
 */
public final class KafkaConfigFile {

    private static final Pattern NAMED =
            Pattern.compile("(?:\\.{1,2}[/\\\\])*config[/\\\\](?:kraft[/\\\\])?([A-Za-z0-9_.-]+)");

    private static final Set<String> OF_A_BROKER = Set.of("server.properties", "reconfig-server.properties");

    private KafkaConfigFile() {}

    /** Returns the installation's equivalent of a Kafka config file, if the named file does not exist. */
    public static Optional<Path> standIn(String typed, Path home) {
        Matcher named = NAMED.matcher(typed);
        if (!named.matches() || exists(typed)) {
            return Optional.empty();
        }
        String name = OF_A_BROKER.contains(named.group(1)) ? "tailrace.properties" : named.group(1);
        return Optional.of(home.resolve("conf").resolve(name)).filter(Files::isRegularFile);
    }

    private static boolean exists(String typed) {
        try {
            return Files.exists(Path.of(typed));
        } catch (InvalidPathException nothing) {
            return false;
        }
    }
}
