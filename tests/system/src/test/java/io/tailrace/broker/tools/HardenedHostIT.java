// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tools;

import static io.tailrace.support.Eventually.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tailrace.broker.access.Certificates;
import io.tailrace.support.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.UnsupportedCompressionTypeException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** A read-only root or installation, and restricted temporary directories, which each test mounts in a namespace of its own. */
@Tag("cluster")
@EnabledOnOs(OS.LINUX)
final class HardenedHostIT {

    private static final String READ_ONLY_INSTALLATION =
            "mount --bind . . && mount -o remount,bind,ro \"$PWD\" && cd \"$PWD\"";

    /** The data get a mount of their own, which stays writable. */
    private static final String READ_ONLY_ROOT = "mount --bind ../data ../data && mount -o remount,bind,ro /";

    private final String address = "localhost:" + FreePorts.one();
    private final String tlsAddress = "127.0.0.1:" + FreePorts.one();
    private Installation installation;
    private Path outside;
    private @Nullable Process node;

    @BeforeEach
    void install() throws Exception {
        installation = Installation.unpack();
        outside = installation.home().getParent();
        assumeTrue(
                installation
                                .type("mkdir ../tmp ../data && unshare -rm true", "")
                                .code()
                        == 0,
                "needs user namespaces");
    }

    @AfterEach
    void remove() throws Exception {
        if (node != null) {
            node.destroyForcibly().waitFor();
        }
        installation.close();
    }

    @Test
    void nativeLibrariesLoadWithoutTheTemporaryDirectory() throws Exception {
        long pid = start("mount -t tmpfs -o noexec tmpfs ../tmp && " + READ_ONLY_ROOT);

        assertThat(Files.readString(Path.of("/proc/" + pid + "/mounts"))).containsPattern(" / \\S+ ro\\b");
        for (String codec : List.of("gzip", "snappy", "lz4", "zstd")) {
            send(codec, codec);
        }
        if (System.getProperty("os.arch").equals("amd64")) {
            assertThat(Files.readString(Path.of("/proc/" + pid + "/maps"))).contains("netty_transport_native_epoll");
        }
        assertThat(outside.resolve("data")).isDirectoryNotContaining("glob:**/.native*");
        assertThat(outside.resolve("printed"))
                .content()
                .doesNotContain("WARN")
                .contains("listener SSL encrypts with BoringSSL")
                .containsPattern("max heap \\d+ MiB, .* (G1|Serial) collector");

        Installation.Result consumed = installation.type(
                "export XDG_CACHE_HOME=\"$PWD/../cache\" JAVA_TOOL_OPTIONS=-Djava.io.tmpdir=../tmp; unshare -rm sh -c '"
                        + "mount -t tmpfs -o ro tmpfs ../tmp && for t in snappy zstd; do bin/tailrace consume $t -s "
                        + address + " --from-beginning -n 1; done'",
                "");
        assertThat(consumed.printed()).contains("in snappy", "in zstd");
        assertThat(outside.resolve("cache/tailrace")).isDirectoryNotContaining("glob:**.so");

        Installation.Result byKafkasTool = installation.type(
                "XDG_CACHE_HOME=\"$PWD/../cache\" KAFKA_OPTS=-Djava.io.tmpdir=/dev/null bin/kafka-console-consumer.sh"
                        + " --include 'snappy|lz4|zstd' --from-beginning --max-messages 3 --bootstrap-server "
                        + address,
                "");
        assertThat(byKafkasTool.printed()).contains("in snappy", "in lz4", "in zstd");

        Installation.Result failed = installation.type(
                "unset TMPDIR CACHE_DIRECTORY; XDG_CACHE_HOME=/dev/null JAVA_TOOL_OPTIONS=-Djava.io.tmpdir=/dev/null"
                        + " bin/tailrace consume zstd --end -s " + address,
                "");
        assertThat(failed.code()).isOne();
        assertThat(failed.printed()).contains("set TMPDIR");
    }

    @Test
    void aCodecThatCannotLoadIsNeverTheFaultOfTheRecord() throws Exception {
        start("mount -t tmpfs -o ro tmpfs ../tmp && mount -t tmpfs -o noexec tmpfs ../data");

        assertThat(outside.resolve("printed"))
                .content()
                .containsPattern("WARN.*snappy, zstd.*\\.\\./tmp")
                .containsPattern("WARN.*epoll is not available")
                .containsPattern("WARN.*listener SSL encrypts with the JVM's TLS, because BoringSSL does not load");
        send("lz4", "lz4");
        for (String codec : List.of("snappy", "zstd")) {
            assertThatThrownBy(() -> send(codec, codec))
                    .hasCauseInstanceOf(UnsupportedCompressionTypeException.class)
                    .hasMessageContaining("cannot load the native library of " + codec);
        }
        installation.type("bin/tailrace topics create packed -c compression.type=zstd -s " + address, "");
        assertThatThrownBy(() -> send("packed", "none")).hasCauseInstanceOf(UnsupportedCompressionTypeException.class);
    }

    @Test
    void aDaemonLogsToLogDirAndKeepsTheLogOfEarlierStarts() throws Exception {
        Path log = outside.resolve("my logs/server.log");
        String daemon = "export LOG_DIR=\"$PWD/../my logs\"; unshare -rm sh -c '" + READ_ONLY_INSTALLATION
                + " && bin/kafka-server-start.sh -daemon config/server.properties --override num.partitions=";

        for (String value : List.of("first", "second")) {
            assertThat(installation.type(daemon + value + "'", "").code()).isZero();
            await().atMost(Duration.ofSeconds(120))
                    .until(() -> Files.readString(log).contains(value));
        }

        assertThat(log).content().containsSubsequence("\"first\"", "\"second\"");
    }

    /** Starts a node whose user has no home, and returns its process id. */
    private long start(String mounts) throws Exception {
        Path printed = outside.resolve("printed");
        Certificates certificates = new Certificates(outside);
        certificates.trusting("trusted", certificates.identity("node"));
        ProcessBuilder builder = installation.asUser(
                "unshare",
                "-rm",
                "sh",
                "-c",
                mounts + " && " + READ_ONLY_INSTALLATION + " && HOME=$PWD exec bin/kafka-server-start.sh"
                        + " config/server.properties -o log.dirs=../data -o http.port=0 -o listeners=PLAINTEXT://"
                        + address + ",SSL://" + tlsAddress
                        + " -o ssl.keystore.location=../node.p12 -o ssl.keystore.password=" + Certificates.PASSWORD);
        builder.environment().keySet().removeAll(List.of("TMPDIR", "XDG_CACHE_HOME", "CACHE_DIRECTORY"));
        builder.environment().put("KAFKA_OPTS", "-Djava.io.tmpdir=../tmp -XX:TieredStopAtLevel=1");
        Process started = builder.redirectErrorStream(true)
                .redirectOutput(printed.toFile())
                .start();
        node = started;
        await().atMost(Duration.ofSeconds(120))
                .until(() -> !started.isAlive() || Files.readString(printed).contains("Ctrl-C stops it"));
        assertThat(printed).content().contains("Ctrl-C stops it");
        return started.pid();
    }

    private void send(String topic, String codec) throws Exception {
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(
                Map.of(
                        "bootstrap.servers",
                        tlsAddress,
                        "security.protocol",
                        "SSL",
                        "ssl.truststore.location",
                        outside.resolve("trusted.p12").toString(),
                        "ssl.truststore.password",
                        Certificates.PASSWORD,
                        "compression.type",
                        codec),
                new StringSerializer(),
                new StringSerializer())) {
            producer.send(new ProducerRecord<>(topic, "in " + codec)).get();
        }
    }
}
