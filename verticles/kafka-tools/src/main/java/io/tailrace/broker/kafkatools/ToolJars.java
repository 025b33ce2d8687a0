// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.kafkatools;

import io.tailrace.bench.local.Maven;
import java.io.File;
import java.io.IOException;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The jars of Apache Kafka's tools. A distribution has them; a checkout has Maven fetch them on first use.
 *
 * <p>They get their own class loader, because Tailrace uses other versions of some of them.
 */
final class ToolJars {

    /** The last jar that the build copies. If it exists, the download is complete. */
    private static final String LAST_JAR_PREFIX = "slf4j-simple-";

    private final Path home;
    private final Path built;

    ToolJars(Path home) {
        this.home = home;
        this.built = Files.exists(home.resolve("tailrace.jar")) ? home : home.resolve("verticles/target");
    }

    /** Returns an isolated class loader for a tool. As in Kafka's scripts, {@code CLASSPATH} follows its jars. */
    ClassLoader loader(KafkaTool.Jars wanted) throws IOException, InterruptedException {
        Map<String, Path> jars = new TreeMap<>();
        for (KafkaTool.Jars some : KafkaTool.Jars.values()) {
            if (some.ordinal() <= wanted.ordinal()) {
                present(some).forEach(jar -> jars.putIfAbsent(jar.getFileName().toString(), jar));
            }
        }
        List<Path> all = new ArrayList<>(jars.values());
        for (String entry : System.getenv().getOrDefault("CLASSPATH", "").split(File.pathSeparator)) {
            if (entry.endsWith("*")) {
                all.addAll(jars(Path.of(entry.substring(0, entry.length() - 1))));
            } else if (!entry.isBlank()) {
                all.add(Path.of(entry));
            }
        }
        // The codecs are large, so the tools share those of the broker.
        jars(built.resolve("lib")).stream()
                .filter(jar -> jar.getFileName().toString().matches("(lz4-java|snappy-java|zstd-jni)-.*"))
                .forEach(all::add);
        return new URLClassLoader("kafka-tools", urls(all), ClassLoader.getPlatformClassLoader());
    }

    private List<Path> present(KafkaTool.Jars some) throws IOException, InterruptedException {
        Path folder = built.resolve(some.folder);
        List<Path> jars = jars(folder);
        if (!isComplete(jars)) {
            fetch(some);
            jars = jars(folder);
        }
        return jars;
    }

    private static boolean isComplete(List<Path> jars) {
        return jars.stream().anyMatch(jar -> jar.getFileName().toString().startsWith(LAST_JAR_PREFIX));
    }

    private void fetch(KafkaTool.Jars some) throws IOException, InterruptedException {
        if (!Files.exists(home.resolve("pom.xml"))) {
            throw new UsageException("this installation has no jars for this tool in " + built.resolve(some.folder)
                    + ". Run the same script of Apache Kafka's own distribution, or copy the folder verticles/target/"
                    + some.folder + " there from a checkout of Tailrace, where this creates it: mvn -P ecosystem -pl"
                    + " verticles dependency:copy@" + some.folder);
        }
        System.err.println("Fetching Kafka's tools (once) …");
        Path log = built.resolve(some.folder + ".log");
        if (!Maven.run(home, log, "-P", "ecosystem", "-pl", "verticles", "dependency:copy@" + some.folder)) {
            throw new UsageException("Kafka's tools could not be fetched; see " + log);
        }
    }

    private static List<Path> jars(Path folder) throws IOException {
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(folder)) {
            return files.filter(file -> file.toString().endsWith(".jar")).toList();
        }
    }

    private static URL[] urls(List<Path> files) throws MalformedURLException {
        URL[] urls = new URL[files.size()];
        for (int i = 0; i < urls.length; i++) {
            urls[i] = files.get(i).toUri().toURL();
        }
        return urls;
    }
}
