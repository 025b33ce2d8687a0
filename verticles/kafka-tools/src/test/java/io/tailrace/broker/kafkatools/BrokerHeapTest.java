// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.kafkatools;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.Command;
import io.tailrace.support.Golden;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A broker has the heap that its user asks for, all of it from the start, also one smaller than the default initial heap. */
class BrokerHeapTest {

    private static final String SHOW = "-XX:+PrintFlagsFinal -version";

    @TempDir
    private Path home;

    @ParameterizedTest
    @CsvSource({
        "TAILRACE_HEAP, 100m, 100",
        "TAILRACE_HEAP, 1g, 1024",
        "KAFKA_HEAP_OPTS, -Xmx64M -Xms64M, 64",
        "KAFKA_HEAP_OPTS, -XX:MaxHeapSize=64m, 64",
        "JAVA_TOOL_OPTIONS, -Xmx100m, 100",
        "JDK_JAVA_OPTIONS, -Xmx1g, 1024"
    })
    void ofTheSizeThatIsAskedFor(String variable, String value, long mebibytes) throws Exception {
        assertThat(flags(variable, value, SHOW))
                .containsPattern(" InitialHeapSize += " + (mebibytes << 20) + " ")
                .containsPattern(" MaxHeapSize += " + (mebibytes << 20) + " ");
    }

    @Test
    void amongTheOtherFlags() throws Exception {
        assertThat(flags("TAILRACE_HEAP", "1g", "-Xmx96m " + SHOW))
                .containsPattern(" InitialHeapSize += " + (96L << 20) + " ")
                .containsPattern(" MaxHeapSize += " + (96L << 20) + " ");
    }

    @ParameterizedTest
    @CsvSource({
        "TAILRACE_HEAP, 512m, Serial",
        "TAILRACE_HEAP, 600m, G1",
        "JAVA_TOOL_OPTIONS, -Xmx256m -XX:+UseG1GC, G1",
        "JAVA_TOOL_OPTIONS, -Xmx1g -XX:+UseSerialGC, Serial",
        "JDK_JAVA_OPTIONS, -XX:+UseParallelGC, Parallel",
        "_JAVA_OPTIONS, -XX:+UseParallelGC, Parallel",
        "KAFKA_HEAP_OPTS, -Xmx256m -XX:+UseCompressedOops -XX:+DisableExplicitGC, Serial"
    })
    void theCollectorFollowsTheHeapUnlessOneIsChosen(String variable, String value, String collector) throws Exception {
        assertThat(flags(variable, value, SHOW)).containsPattern(" Use" + collector + "GC += true ");
    }

    /** Returns the flags that the launcher's JVM prints instead of starting a broker. */
    private String flags(String variable, String value, String options) throws Exception {
        Path bin = Files.createDirectories(home.resolve("bin/jvm")).getParent();
        for (String file : new String[] {"tailrace", "jvm/common", "jvm/broker", "jvm/large-heap"}) {
            Files.copy(Golden.REPOSITORY.resolve("bin").resolve(file), bin.resolve(file));
        }
        // Java 21 opens the jar even for -version.
        new JarOutputStream(Files.newOutputStream(home.resolve("tailrace.jar")), new Manifest()).close();
        return Command.of(bin.resolve("tailrace").toString(), "start")
                .env("JAVA_HOME", System.getProperty("java.home"))
                .env("CACHE_DIRECTORY", "/dev/null") // no folder, so no archive is made
                .env("TAILRACE_JVM_OPTS", options)
                .env(variable, value)
                .run()
                .assertSuccess();
    }
}
