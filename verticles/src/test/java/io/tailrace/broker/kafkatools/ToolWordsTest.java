// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.kafkatools;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.Golden;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Command lines from the tutorials of the last ten years keep their meaning. */
class ToolWordsTest {

    private static final Path CONF = Golden.REPOSITORY.resolve("conf").normalize();

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "kafka-console-producer | --broker-list localhost:9092 --topic a | --bootstrap-server localhost:9092"
                        + " --topic a",
                "kafka-console-producer | --broker-list=localhost:9092 --topic a | --bootstrap-server=localhost:9092"
                        + " --topic a",
                "kafka-get-offsets | --broker-list localhost:9092 | --bootstrap-server localhost:9092",
                "kafka-reassign-partitions | --broker-list 1,2 | --broker-list 1,2",
                "kafka-console-consumer | --new-consumer --topic a | --topic a",
                "kafka-topics | --create --config retention.ms=1 | --create --config retention.ms=1"
            })
    void optionsOfOlderToolsBecomeTodays(String tool, String typed, String today) {
        assertThat(ToolWords.today(tool, words(typed), CONF.getParent())).isEqualTo(words(today));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "config/server.properties",
                "./config/server.properties",
                "../config/server.properties",
                "../../config/server.properties",
                "..\\..\\config\\server.properties",
                ".\\config\\server.properties",
                "config/kraft/server.properties"
            })
    void everySpellingOfKafkasServerPropertiesIsTheFileOfThisInstallation(String typed) {
        assertThat(KafkaConfigFile.standIn(typed, CONF.getParent())).contains(CONF.resolve("tailrace.properties"));
    }

    @Test
    void filesOfConnectAreFoundToo() {
        assertThat(ToolWords.today(
                        "connect-standalone", words("config/connect-standalone.properties"), CONF.getParent()))
                .containsExactly(CONF.resolve("connect-standalone.properties").toString());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/opt/kafka/config/server.properties",
                "config/mine.properties",
                "my-config/server.properties",
                "pom.xml"
            })
    void noOtherFileIsReplaced(String typed) {
        assertThat(KafkaConfigFile.standIn(typed, CONF.getParent())).isEmpty();
    }

    @Test
    void aRequestToZooKeeperBecomesTheCommandForABroker() {
        assertThat(ToolWords.withoutZooKeeper(words("--create --zookeeper localhost:2181 --topic a --partitions 1")))
                .contains("--create --topic a --partitions 1 --bootstrap-server localhost:9092");
        assertThat(ToolWords.withoutZooKeeper(words("--list --zookeeper=localhost:2181")))
                .contains("--list --bootstrap-server localhost:9092");
        assertThat(ToolWords.withoutZooKeeper(words("--list --bootstrap-server a:1")))
                .isEmpty();
    }

    @Test
    void everyToolIsInItsJars() throws IOException {
        Set<String> classes = new HashSet<>();
        try (Stream<Path> jars =
                Files.list(Golden.REPOSITORY.resolve("verticles/target").resolve(KafkaTool.Jars.TOOLS.folder))) {
            for (Path jar : jars.toList()) {
                try (JarFile opened = new JarFile(jar.toFile())) {
                    opened.stream().map(JarEntry::getName).forEach(classes::add);
                }
            }
        }
        assertThat(KafkaTool.all().values())
                .filteredOn(tool ->
                        tool.jars() == KafkaTool.Jars.TOOLS && !tool.main().isEmpty())
                .allSatisfy(tool -> assertThat(classes).contains(tool.main().replace('.', '/') + ".class"));
    }

    @Test
    void aClassIsFoundWhereItIsToday() {
        assertThat(KafkaTool.ofClass("kafka.admin.ConfigCommand").main()).isEqualTo("kafka.admin.ConfigCommand");
        assertThat(KafkaTool.ofClass("kafka.tools.GetOffsetShell").main())
                .isEqualTo("org.apache.kafka.tools.GetOffsetShell");
        assertThat(KafkaTool.ofClass("org.example.WordCount").main()).isEqualTo("org.example.WordCount");
    }

    private static List<String> words(String line) {
        return List.of(line.split(" "));
    }
}
