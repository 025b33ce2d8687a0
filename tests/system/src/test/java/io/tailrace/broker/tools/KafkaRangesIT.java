// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.ConfigException;
import io.tailrace.support.Golden;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tries the defaults and extreme values of all of Kafka's broker keys. Kafka's own classes say which are valid. */
final class KafkaRangesIT {

    private static final List<String> NUMBERS =
            List.of("-2", "-1", "0", "0.5", "1", "1000", "32767", "2147483647", "9223372036854775807");

    private static final Map<String, String> NODE = Map.of(
            "node.id", "1",
            "process.roles", "broker,controller",
            "listeners", "PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093",
            "controller.listener.names", "CONTROLLER",
            "controller.quorum.voters", "1@localhost:9093");

    @Test
    void acceptsEveryValueThatKafkaAccepts() throws Exception {
        List<String> rejected = new ArrayList<>();
        int compared = 0;
        try (URLClassLoader kafka = kafka()) {
            for (Map.Entry<String, List<String>> key : candidates(kafka).entrySet()) {
                for (String value : key.getValue()) {
                    Map<String, String> file = new HashMap<>(NODE);
                    file.put(key.getKey(), value);
                    if (accepts(kafka, file) && !leavesKafkaWithoutGroups(key.getKey(), value)) {
                        compared++;
                        try {
                            BrokerConfig.of(file);
                        } catch (ConfigException e) {
                            rejected.add(key.getKey() + "=" + value + ": " + e.problems());
                        }
                    }
                }
            }
        }
        assertThat(rejected).isEmpty();
        assertThat(compared).isGreaterThan(1_000);
    }

    /** Kafka starts with a minimum above the maximum, but then no member can join a group. */
    private static boolean leavesKafkaWithoutGroups(String key, String value) {
        return key.equals("group.min.session.timeout.ms") && Long.parseLong(value) > 1_800_000
                || key.equals("group.max.session.timeout.ms") && Long.parseLong(value) < 6_000;
    }

    private static Map<String, List<String>> candidates(ClassLoader kafka) throws ReflectiveOperationException {
        Object definition = kafka.loadClass("org.apache.kafka.server.config.AbstractKafkaConfig")
                .getField("CONFIG_DEF")
                .get(null);
        Map<String, List<String>> candidates = new TreeMap<>();
        for (Object key : ((Map<?, ?>) call(definition, "configKeys")).values()) {
            List<String> values = new ArrayList<>(
                    switch (field(key, "type").toString()) {
                        case "SHORT", "INT", "LONG", "DOUBLE" -> NUMBERS;
                        case "BOOLEAN" -> List.of("true", "FALSE");
                        default -> List.of("");
                    });
            switch (field(key, "defaultValue")) {
                case null -> {}
                case List<?> list ->
                    values.add(
                            String.join(",", list.stream().map(Object::toString).toList()));
                case Class<?> type -> values.add(type.getName());
                case Object other -> values.add(other.toString());
            }
            candidates.put(field(key, "name").toString(), values);
        }
        // The other keys of the node would contradict any change of these.
        candidates.keySet().removeAll(NODE.keySet());
        return candidates;
    }

    /** Returns true if Kafka accepts the file, and the defaults for topics that it derives at its start. */
    private static boolean accepts(ClassLoader kafka, Map<String, String> file) throws ReflectiveOperationException {
        ClassLoader own = Thread.currentThread().getContextClassLoader();
        Thread.currentThread().setContextClassLoader(kafka);
        try {
            Object config = kafka.loadClass("kafka.server.KafkaConfig")
                    .getConstructor(Map.class, boolean.class)
                    .newInstance(file, false);
            kafka.loadClass("org.apache.kafka.storage.internals.log.LogConfig")
                    .getConstructor(Map.class)
                    .newInstance(call(config, "extractLogConfigMap"));
            return true;
        } catch (InvocationTargetException e) {
            assertThat(e.getCause()).isInstanceOf(RuntimeException.class);
            return false;
        } finally {
            Thread.currentThread().setContextClassLoader(own);
        }
    }

    private static URLClassLoader kafka() throws Exception {
        List<URL> jars = new ArrayList<>();
        try (Stream<Path> files = Files.list(Golden.REPOSITORY.resolve("verticles/target/kafka-tools"))) {
            for (Path jar : files.toList()) {
                // Without a binding, Kafka logs nothing.
                if (!jar.getFileName().toString().startsWith("slf4j-simple")) {
                    jars.add(jar.toUri().toURL());
                }
            }
        }
        return new URLClassLoader(jars.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    }

    private static Object call(Object target, String method) throws ReflectiveOperationException {
        return target.getClass().getMethod(method).invoke(target);
    }

    private static Object field(Object target, String name) throws ReflectiveOperationException {
        return target.getClass().getField(name).get(target);
    }
}
