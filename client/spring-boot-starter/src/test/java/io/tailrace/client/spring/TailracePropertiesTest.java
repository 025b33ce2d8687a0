// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.ClientOptions;
import io.tailrace.client.ClientSecurity;
import io.tailrace.client.Compression;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;

final class TailracePropertiesTest extends StarterFixture {

    private ClientOptions options(String... properties) {
        List<ClientOptions> seen = new ArrayList<>();
        application
                .withPropertyValues(properties)
                .withBean(ClientOptionsCustomizer.class, () -> options -> {
                    seen.add(options);
                    return ClientOptions.of(broker.address());
                })
                .run(context -> assertThat(context).hasNotFailed());
        return seen.getFirst();
    }

    @Test
    void theDefaultsAreThoseOfTheClient() {
        assertThat(options()).isEqualTo(ClientOptions.of(broker.address()));
        assertThat(options("spring.application.name=shop").clientId()).isEqualTo("shop");
    }

    @Test
    void eachPropertySetsItsOption() {
        assertThat(options(
                        "tailrace.bootstrap-servers=127.0.0.1:1, 127.0.0.1:2",
                        "tailrace.client-id=billing",
                        "tailrace.request-timeout=5s",
                        "tailrace.delivery-timeout=1m",
                        "tailrace.compression=zstd",
                        "tailrace.max-batch-size=1KB",
                        "tailrace.linger=20ms",
                        "tailrace.max-pending-size=3GB",
                        "tailrace.max-fetch-size=1MB",
                        "tailrace.auto-create-topics=false",
                        "tailrace.rack=a",
                        "tailrace.ssl.enabled=true",
                        "tailrace.sasl.username=alice",
                        "tailrace.sasl.password=secret"))
                .isEqualTo(ClientOptions.of("127.0.0.1:1,127.0.0.1:2")
                        .withClientId("billing")
                        .withRequestTimeout(Duration.ofSeconds(5))
                        .withDeliveryTimeout(Duration.ofMinutes(1))
                        .withCompression(Compression.ZSTD)
                        .withMaxBatchBytes(1 << 10)
                        .withLinger(Duration.ofMillis(20))
                        .withMaxPendingBytes(3L << 30)
                        .withMaxFetchBytes(1 << 20)
                        .withAutoCreateTopics(false)
                        .withRack("a")
                        .withSecurity(ClientSecurity.encrypted()
                                .with(new ClientSecurity.Login("SCRAM-SHA-512", "alice", "secret"))));
    }

    @ParameterizedTest
    @CsvSource({
        "tailrace.bootstrap-servers=localhost:port, tailrace.bootstrap-servers",
        "tailrace.sasl.username=alice, needs both",
        "tailrace.sasl.password=secret, needs both",
        "tailrace.ssl.bundle=misspelt, 'misspelt'",
        "tailrace.compression=zip, tailrace.compression"
    })
    void aWrongPropertyStopsTheStartAndIsNamed(String property, String message) {
        application
                .withConfiguration(AutoConfigurations.of(SslAutoConfiguration.class))
                .withPropertyValues(property)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining(message));
    }

    @Test
    void eachPropertyHasADescriptionForTheIdeAndARowInTheGuide() throws IOException {
        JsonObject metadata = new JsonObject(
                Files.readString(Path.of("target/classes/META-INF/spring-configuration-metadata.json"), UTF_8));
        String guide = Files.readString(Path.of("../../docs/guides/spring-boot.md"));
        assertThat(metadata.getJsonArray("properties").stream().map(JsonObject.class::cast))
                .hasSizeGreaterThan(15)
                .allSatisfy(property -> {
                    assertThat(property.getString("description")).isNotBlank();
                    assertThat(guide).contains("`" + property.getString("name") + "`");
                });
    }

    @Test
    void theFailureOfVertxOnAnOlderNettyGetsAdvice() {
        NettyFailureAnalyzer analyzer = new NettyFailureAnalyzer();
        Throwable netty = new NoClassDefFoundError("io/netty/channel/MultiThreadIoEventLoopGroup");
        assertThat(analyzer.analyze(new IllegalStateException(netty)).getAction())
                .contains("io.vertx:vertx-core:4.5");
        assertThat(analyzer.analyze(new NoClassDefFoundError("org/example/Other")))
                .isNull();
    }
}
