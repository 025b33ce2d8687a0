// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.local;

import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** A broker distribution, either Tailrace or Apache Kafka, from which the benchmark can start nodes. */
public sealed interface Build permits TailraceNode, KafkaNode {

    /** Returns the name of this broker in the report, which applies if the user gives it none. */
    String defaultName();

    /** Describes this build for the report, by its version or commit. */
    String description() throws IOException, InterruptedException;

    /**
     * Prepares a node's working directory, and returns the shell script that starts the node (see {@link StartScript}).
     *
     * @param settings further broker settings, beyond the node's addresses and data directory
     */
    String prepare(Path folder, Layout layout, int id, Map<String, String> settings, CoreSplit cores)
            throws IOException, InterruptedException;

    /**
     * Finds the broker distribution that the user has named.
     *
     * @param location {@code kafka}, {@code kafka-durable[:FOLDER]}, {@code tailrace-unsynced}, a folder with Tailrace or Apache Kafka, a {@code tailrace.jar}, or a class path
     * @throws IllegalArgumentException if the location has neither Tailrace nor Apache Kafka
     */
    static Build find(String location, PrintStream err) throws IOException, InterruptedException {
        if (location.equals(OwnBrokers.UNSYNCED_TAILRACE)) {
            return TailraceNode.ours().unsynced();
        }
        boolean isDurable = location.equals(OwnBrokers.DURABLE_KAFKA);
        if (isDurable || location.equals(OwnBrokers.KAFKA)) {
            Path jars = KafkaJars.fetched(TailraceNode.ourHome(), err);
            return KafkaNode.in(jars, isDurable).orElseThrow(() -> new IOException("no Apache Kafka is in " + jars));
        }
        if (location.startsWith(OwnBrokers.DURABLE_KAFKA + ":")) {
            Path folder = Path.of(location.substring(location.indexOf(':') + 1)).toAbsolutePath();
            return KafkaNode.in(folder, true)
                    .orElseThrow(() -> new IllegalArgumentException("there is no Apache Kafka in " + folder));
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
        return KafkaNode.in(folder, false)
                .orElseThrow(() -> new IllegalArgumentException("there is no Tailrace or Apache Kafka in " + folder));
    }
}
