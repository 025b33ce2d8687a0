// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing.spring;

import static io.tailrace.support.Eventually.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.TailraceClient;
import io.tailrace.client.spring.TailraceAutoConfiguration;
import io.tailrace.support.Command;
import io.tailrace.testing.RunningNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

final class SslBundleIT {

    private static final String PASSWORD = "password";

    @Test
    void aBundleSuppliesTheTrustedCertificatesAndTheClientsKey(@TempDir Path dir) throws Exception {
        String store = dir.resolve("both.p12").toString();
        List<String> keytool = new ArrayList<>(List.of(Command.jdkTool("keytool"), "-keystore", store));
        keytool.addAll(List.of(
                ("-genkeypair -keyalg EC -dname CN=test -ext san=ip:127.0.0.1,dns:localhost -storepass " + PASSWORD)
                        .split(" ")));
        Command.of(keytool).run().assertSuccess();

        try (RunningNode node = RunningNode.start(Map.of(
                "listeners", "SSL://127.0.0.1:0",
                "ssl.client.auth", "required",
                "ssl.keystore.location", store,
                "ssl.keystore.password", PASSWORD,
                "ssl.truststore.location", store,
                "ssl.truststore.password", PASSWORD))) {
            ApplicationContextRunner application = new ApplicationContextRunner()
                    .withConfiguration(
                            AutoConfigurations.of(SslAutoConfiguration.class, TailraceAutoConfiguration.class))
                    .withPropertyValues(
                            "tailrace.bootstrap-servers=" + node.address(),
                            "spring.ssl.bundle.jks.brokers.keystore.location=file:" + store,
                            "spring.ssl.bundle.jks.brokers.keystore.password=" + PASSWORD,
                            "spring.ssl.bundle.jks.brokers.truststore.location=file:" + store,
                            "spring.ssl.bundle.jks.brokers.truststore.password=" + PASSWORD);

            application.withPropertyValues("tailrace.ssl.bundle=brokers").run(context -> assertThat(
                            context.getBean(TailraceClient.class)
                                    .admin()
                                    .nodes()
                                    .subscribeAsCompletionStage())
                    .succeedsWithin(TIMEOUT));
            application.withPropertyValues("tailrace.ssl.enabled=true").run(context -> assertThat(
                            context.getBean(TailraceClient.class)
                                    .admin()
                                    .nodes()
                                    .subscribeAsCompletionStage())
                    .failsWithin(TIMEOUT)
                    .withThrowableThat()
                    .withMessageContaining("certific"));
        }
    }
}
