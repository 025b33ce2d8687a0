// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A file with which Kafka starts also starts a node. Each of its keys is applied, or named in a warning. */
final class OlderFilesTest {

    @TempDir
    Path dir;

    @ParameterizedTest
    @ValueSource(
            strings = {
                "port=9092",
                "host.name=broker",
                "advertised.host.name=broker",
                "advertised.port=9092",
                "security.protocol=SASL_SSL",
                "control.plane.listener.name=CONTROL",
                "password.encoder.secret=hush",
                "delegation.token.master.key=hush",
                "delegation.token.expiry.check.interval.ms=1000",
                "sasl.jaas.config=a.Module required;",
                "sasl.mechanism=PLAIN",
                "listener.name.a.oauthbearer.sasl.login.callback.handler.class=a.Handler",
                "principal.builder.class=org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder",
                "security.providers=",
                "cruise.control.metrics.topic=metrics",
                "cruise.control.metrics.reporter.ssl.truststore.type=PKCS12",
                "num.partition=3",
                "log.cleaner.dedupe.buffer.size=4294967296",
                "group.min.session.timeout.ms=0"
            })
    void startsWithAWarningThatNamesTheKey(String line) throws IOException {
        BrokerConfig config = load(line);

        assertThat(config.warnings())
                .singleElement()
                .asString()
                .startsWith(line.substring(0, line.indexOf('=')) + " ")
                .doesNotContain("hush");
        assertThat(config.with(Map.of("max.connections", "9")).network().maxConnections())
                .isEqualTo(9);
    }

    /** The node would otherwise run without protection or backup that its operator has asked for. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "http.authentcation=basic",
                "htp.authentication=basic",
                "backup.target=/mnt/backup",
                "ssl.client.auht=required",
                "autorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "principal.builder.class=com.example.Builder"
            })
    void aMisspelledKeyOfTailraceOrOfSecurityStopsTheStart(String line) {
        assertThatThrownBy(() -> load(line)).hasMessageContaining(line.substring(0, line.indexOf('=')));
    }

    @Test
    void negativeTimesMeanNoLimit() throws IOException {
        assertThat(load("connections.max.idle.ms=-1").network().idleMs()).isEqualTo(Long.MAX_VALUE);
        BrokerConfig config = load("log.retention.hours=-2");
        assertThat(config.topics().defaults()).containsEntry("retention.ms", "-1");
        assertThat(config.explicit()).containsEntry("log.retention.hours", "-1");
    }

    @Test
    void removedKeysMayBeOverriddenToo() {
        assertThat(BrokerConfig.of(Map.of("port", "9093")).warnings())
                .singleElement()
                .asString()
                .contains("listeners");
    }

    private BrokerConfig load(String line) throws IOException {
        return new ConfigLoader()
                .file(Files.writeString(dir.resolve("server.properties"), line))
                .load();
    }
}
