// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.kafkatools;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.Command;
import io.tailrace.support.Golden;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The programs of the image that health checks of compose files call. */
@EnabledOnOs(OS.LINUX)
final class HealthChecksTest {

    @TempDir
    Path dir;

    @Test
    void ncChecksAPort() throws Exception {
        int port;
        try (ServerSocket socket = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            port = socket.getLocalPort();
            assertThat(run("nc -z 127.0.0.1 " + port)).isEqualTo("0");
            assertThat(run("nc -vz 127.0.0.1 " + port + " -w 30"))
                    .contains("succeeded")
                    .endsWith("0");
            assertThat(run("nc 127.0.0.1 " + port))
                    .contains("only the port check")
                    .endsWith("2");
        }
        assertThat(run("nc -zw30 127.0.0.1 " + port)).isEqualTo("1");
    }

    @Test
    void cubWaitsForEnoughBrokers() throws Exception {
        Path tailrace = Files.writeString(
                dir.resolve("tailrace"),
                """
                #!/bin/sh
                echo "$*" > called
                printf '[{"node":1,"state":"up"},\\n{"node":2,"state":"down"}]\\n'
                """);
        Files.setPosixFilePermissions(tailrace, PosixFilePermissions.fromString("rwx------"));

        assertThat(run("cub kafka-ready -b kafka:9092 1 30")).isEqualTo("0");
        assertThat(dir.resolve("called")).hasContent("nodes --json --server kafka:9092");
        assertThat(run("cub kafka-ready 2 0 -c client.properties"))
                .contains("expected 2 brokers, found 1")
                .endsWith("1");
        assertThat(run("cub kafka-ready -z zoo:2181 1 30"))
                .contains("-b HOST:PORT")
                .endsWith("2");
    }

    /** Returns the output, followed by the exit code. */
    private String run(String line) throws Exception {
        Path scripts = Golden.REPOSITORY.resolve("conf/container").toAbsolutePath();
        return Command.of("sh", "-c", line + "; echo $?")
                .in(dir)
                .env("PATH", dir + ":" + scripts + ":" + System.getenv("PATH"))
                .run()
                .output()
                .strip();
    }
}
