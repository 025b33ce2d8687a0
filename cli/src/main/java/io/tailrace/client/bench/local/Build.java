// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.bench.local;

import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** A broker's program, of which the bench can start nodes. */
sealed interface Build permits TailraceNode, KafkaNode {

    /** Returns the column heading, unless the user gives one. */
    String defaultName();

    /** Describes the program for the report. */
    String description() throws IOException, InterruptedException;

    /**
     * Prepares a node's folder, and returns its {@link StartScript}.
     *
     * @param settings settings beyond the node's addresses and folder
     */
    String prepare(Path folder, Layout layout, int id, Map<String, String> settings, CoreSplit cores)
            throws IOException, InterruptedException;

    /**
     * Finds a build.
     *
     * @param location {@code kafka}, a folder with Tailrace or Apache Kafka, a {@code tailrace.jar}, or a class path
     * @throws IllegalArgumentException if there is no build
     */
    static Build find(String location, PrintStream err) throws IOException, InterruptedException {
        if (location.equals(OwnBrokers.KAFKA)) {
            Path jars = KafkaJars.fetched(TailraceNode.ourHome(), err);
            return KafkaNode.in(jars).orElseThrow(() -> new IOException("no Apache Kafka is in " + jars));
        }
        if (location.contains(File.pathSeparator) || !Files.isDirectory(Path.of(location))) {
            return TailraceNode.of(location);
        }
        Path folder = Path.of(location).toAbsolutePath().normalize();
        for (String jar : List.of("tailrace.jar", "verticles/target/tailrace.jar")) {
            if (Files.isRegularFile(folder.resolve(jar))) {
                return TailraceNode.of(folder.resolve(jar).toString());
            }
        }
        if (Files.exists(folder.resolve("bin/tailrace"))) {
            throw new IllegalArgumentException(folder + " is not built; run its bin/tailrace version once");
        }
        return KafkaNode.in(Files.isDirectory(folder.resolve("libs")) ? folder.resolve("libs") : folder)
                .orElseThrow(() -> new IllegalArgumentException("there is no Tailrace or Apache Kafka in " + folder));
    }
}
