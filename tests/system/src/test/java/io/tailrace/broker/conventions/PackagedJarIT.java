// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.bench.features.FeatureBench;
import io.tailrace.bench.gateway.GatewayBench;
import io.tailrace.bench.gateway.peers.PeerBench;
import io.tailrace.cli.bench.checkout.GatewayBenchCommand;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The code that a node loads from {@code tailrace.jar} and the jars beside it, as Maven has packaged them. */
@Tag("smoke")
class PackagedJarIT {

    /** The order of the jars decides: were Ratis' own first, an idle node would be busier and a start slower, without a word. */
    @ParameterizedTest
    @ValueSource(strings = {"AwaitForSignal", "Daemon", "Daemon$Builder", "LogUtils", "JmxRegister"})
    void hasTheStandInsBeforeTheClassesOfRatis(String name) throws IOException, ClassNotFoundException {
        try (URLClassLoader node = node()) {
            Class<?> loaded = node.loadClass("org.apache.ratis.util." + name);

            assertThat(loaded.getProtectionDomain()
                            .getCodeSource()
                            .getLocation()
                            .getPath())
                    .doesNotContain("ratis-common");
            assertThat(node.findResource("org/apache/ratis/util/TimeDuration.class")
                            .getPath())
                    .as("Ratis' other classes are in the jar of that name")
                    .contains("ratis-common");
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {FeatureBench.class, GatewayBench.class, PeerBench.class, GatewayBenchCommand.class})
    void lacksTheBenchmarksOfACheckout(Class<?> type) throws IOException {
        try (URLClassLoader node = node()) {
            assertThat(node.findResource("io/tailrace/bench/Bench.class")).isNotNull();
            assertThat(node.findResource(type.getName().replace('.', '/') + ".class"))
                    .isNull();
        }
    }

    private static URLClassLoader node() throws IOException {
        String jar = System.getProperty("tailrace.test.jar", "");
        Assumptions.assumeFalse(jar.isEmpty(), "nothing is packaged");
        URL[] packaged = {Path.of(jar).toUri().toURL()};
        return new URLClassLoader(packaged, ClassLoader.getPlatformClassLoader());
    }
}
