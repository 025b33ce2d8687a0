// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.kafkatools;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.Command;
import io.tailrace.support.Golden;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The image keeps its data in the volumes of Kafka's images. {@code conf/container/check} runs the real image. */
@DisabledOnOs(OS.WINDOWS)
final class EntrypointTest {

    private static final String UNUSED = "the volume at /bitnami is unused";

    @TempDir
    Path dir;

    @ParameterizedTest
    @CsvSource({
        "/bitnami, /bitnami/kafka/data",
        "/bitnami/kafka, /bitnami/kafka/data",
        "/bitnami/kafka/data, /bitnami/kafka/data",
        "/var/lib/kafka, /var/lib/kafka/data",
        "/var/lib/kafka/data, /var/lib/kafka/data",
        "/tmp/kraft-combined-logs, /tmp/kraft-combined-logs",
        "/bitnami/kafka/config, ''",
        "/tmp, ''"
    })
    void usesAVolumeAtOrAboveTheDataOfAnotherImage(String volume, String data) throws Exception {
        assertThat(run(volume, Map.of())).isEqualTo("[" + data + "]");
        assertThat(run(volume, Map.of(), "restore")).isEqualTo("[" + data + "]");
    }

    @Test
    void aNodeKeepsTheDataThatItHas() throws Exception {
        Files.createFile(dir.resolve("meta.properties"));
        assertThat(run("/bitnami", Map.of()))
                .contains(UNUSED, "TAILRACE_LOG_DIRS=/bitnami/kafka/data")
                .endsWith("[]");
    }

    @Test
    void aSettingWins() throws Exception {
        String file = Files.writeString(dir.resolve("my.properties"), "log.dirs = /data\r\n#log.dirs=/bitnami\r\n")
                .toString();

        assertThat(run("/bitnami", Map.of("KAFKA_CFG_LOG_DIRS", "/bitnami/logs")))
                .isEqualTo("[]");
        assertThat(run("/bitnami", Map.of("KAFKA_CFG_LOG_DIRS", "/data")))
                .contains(UNUSED)
                .endsWith("[]");
        assertThat(run("/bitnami", Map.of("TAILRACE_CONFIG", file)))
                .contains(UNUSED)
                .endsWith("[]");
        assertThat(run("/bitnami", Map.of(), "start", "-c", file))
                .contains(UNUSED)
                .endsWith("[]");
        assertThat(run("/bitnami", Map.of(), "start", "-o", "log.dirs=/data"))
                .contains(UNUSED)
                .endsWith("[]");
    }

    /** Returns the warnings, and in brackets the directory that the entrypoint sets. */
    private String run(String volume, Map<String, String> variables, String... words)
            throws IOException, InterruptedException {
        Path mounts = Files.writeString(
                dir.resolve("mountinfo"), "90 80 254:0 /bitnami " + volume + " rw - ext4 /dev/vda rw\n");
        String script = Files.readString(Golden.REPOSITORY.resolve("conf/container/entrypoint"))
                .replace("/proc/self/mountinfo", mounts.toString())
                .replace("/var/lib/tailrace", dir.toString())
                .replace("/opt/tailrace", dir.toString())
                .replace("exec \"$@\"", "echo \"[${KAFKA_LOG_DIRS:-}]\"");
        return Command.of(Stream.concat(Stream.of("sh", "-c", script, "entrypoint"), Stream.of(words))
                        .toList())
                .env(variables)
                .run()
                .assertSuccess()
                .strip();
    }
}
