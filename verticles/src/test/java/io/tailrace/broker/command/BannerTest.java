// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.Broker;
import io.tailrace.broker.config.BrokerConfig;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The commands in the banner work on the machine that shows it. */
final class BannerTest {

    @Test
    void printsThePortsThatTheSystemChose() {
        assertThat(banner(Map.of("listeners", "PLAINTEXT://127.0.0.1:0", "http.port", "0")))
                .contains(
                        "  Kafka   127.0.0.1:31092\n",
                        "--server 127.0.0.1:31092\n",
                        "  Web     http://localhost:31080/\n");
    }

    @Test
    void printsTheAdvertisedAddresses() {
        assertThat(banner(Map.of(
                        "listeners", "PLAINTEXT://0.0.0.0:9092", "advertised.listeners", "PLAINTEXT://node1:29092")))
                .contains("  Kafka   node1:29092\n", "--server node1:29092\n");
    }

    @Test
    void namesNoAddressThatCannotBeDialled() {
        assertThat(banner(Map.of("listeners", "PLAINTEXT://:0", "http.host", "0.0.0.0")))
                .contains("  Kafka   localhost:31092\n", "  Web     http://localhost:31080/\n")
                .doesNotContain("0.0.0.0");
        assertThat(banner(Map.of("listeners", "PLAINTEXT://[::1]:0", "http.host", "::1")))
                .contains("  Kafka   [::1]:31092\n", "  Web     http://[::1]:31080/\n");
    }

    @Test
    void namesTheCommandConfigWhereALoginIsRequired() {
        Map<String, String> login = Map.of(
                "listeners", "SASL_PLAINTEXT://localhost:9092",
                "sasl.enabled.mechanisms", "SCRAM-SHA-512");
        assertThat(banner(login)).contains(" --command-config FILE\n", "\nFILE has a user's security.protocol");
        assertThat(banner(Map.of())).doesNotContain("FILE");
    }

    @Test
    void namesThePodAndNoKeyInAContainer() {
        Map<String, String> pod = Map.of(
                "listeners", "PLAINTEXT://0.0.0.0:9092",
                "advertised.listeners", "PLAINTEXT://tailrace-0.tailrace:9092",
                "http.host", "0.0.0.0");
        assertThat(banner(pod, true))
                .contains("  Web     http://tailrace-0.tailrace:31080/\n", "Stopping the container")
                .doesNotContain("localhost", "Ctrl-C");
        assertThat(banner(pod, false)).contains("http://localhost:31080/", "\nCtrl-C stops it.\n");
    }

    private static String banner(Map<String, String> values) {
        return banner(values, false);
    }

    private static String banner(Map<String, String> values, boolean inContainer) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        Banner.print(
                BrokerConfig.of(values),
                Map.of("PLAINTEXT", 31092, Broker.HTTP, 31080),
                inContainer,
                new PrintStream(out, true, StandardCharsets.UTF_8));
        return out.toString(StandardCharsets.UTF_8);
    }
}
