// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.local;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Fetches Apache Kafka's jars from Maven Central on first use, with the Maven profile that the tests use. */
final class KafkaJars {

    private static final String NAME = "kafka-peer";
    /** The last jar that the build copies. If it exists, the download is complete. */
    private static final String LAST_JAR_PREFIX = "snappy-java-";

    private KafkaJars() {}

    /**
     * Returns the directory with Apache Kafka's jars, and downloads them first if they are missing.
     *
     * @param home a source checkout of Tailrace
     */
    static Path fetched(Path home, PrintStream err) throws IOException, InterruptedException {
        Path built = home.resolve("verticles/target");
        Path jars = built.resolve(NAME);
        if (isComplete(jars)) {
            return jars;
        }
        if (!Files.exists(home.resolve("pom.xml"))) {
            throw new IOException("Apache Kafka is fetched by the build of Tailrace, and " + home
                    + " has no sources. Start a broker yourself and name it with --against, or a jar with --peer");
        }
        err.println("Fetching Apache Kafka (once) …");
        Files.createDirectories(built);
        Path log = built.resolve(NAME + ".log");
        if (!Maven.run(home, log, "-P", NAME, "-pl", "verticles", "dependency:copy@" + NAME) || !isComplete(jars)) {
            throw new IOException("Apache Kafka could not be fetched; see " + log);
        }
        return jars;
    }

    private static boolean isComplete(Path jars) throws IOException {
        if (!Files.isDirectory(jars)) {
            return false;
        }
        try (var files = Files.newDirectoryStream(jars, LAST_JAR_PREFIX + "*.jar")) {
            return files.iterator().hasNext();
        }
    }
}
