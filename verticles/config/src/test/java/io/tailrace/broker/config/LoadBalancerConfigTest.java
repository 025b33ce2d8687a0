// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.cluster.metadata.SharedAddress;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LoadBalancerConfigTest {

    @Test
    void isOffByDefault() {
        LoadBalancerConfig config = BrokerConfig.defaults().listeners().loadBalancer();
        assertThat(config.shared()).isEmpty();
        assertThat(config.proxied()).isEmpty();
    }

    @Test
    void givesEachNodeOfTheRangeAPort() {
        SharedAddress address = BrokerConfig.of(Map.of(
                        "shared.listeners", "plaintext://[::1]:9100-9102",
                        "shared.listeners.first.node.id", "101",
                        "node.id", "102"))
                .listeners()
                .loadBalancer()
                .shared("PLAINTEXT")
                .orElseThrow();
        assertThat(address.endpoint(102, "PLAINTEXT").host()).isEqualTo("::1");
        assertThat(address.portOf(102)).isEqualTo(9101);
        assertThat(address.nodeOfPort(9102)).hasValue(103);
        assertThat(address.nodeOfPort(9092)).isEmpty();
        assertThat(SharedAddress.isUnlisted(address.endpoint(1001, "PLAINTEXT")))
                .isTrue();
        assertThat(SharedAddress.isUnlisted(address.endpoint(100, "PLAINTEXT"))).isTrue();
    }

    @Test
    void onlyTheAdvertisedNameOfANodeStandsForIt() {
        SharedAddress address = new SharedAddress("SSL", "node-{id}.example.org", 9094, 9094, 0);
        assertThat(address.nodeOfName("node-0.example.org")).hasValue(0);
        assertThat(address.nodeOfName("node-1001.example.org.")).hasValue(1001);
        assertThat(address.nodeOfName("node-4294967297.example.org")).isEmpty();
        Random random = new Random(1);
        for (int i = 0; i < 50_000; i++) {
            StringBuilder name = new StringBuilder("node-" + random.nextInt(200) + ".example.org");
            int at = random.nextInt(name.length());
            name.replace(
                    at,
                    at + random.nextInt(20),
                    random.nextBoolean() ? "" : "" + "019-+ x\u0663".charAt(random.nextInt(8)));
            address.nodeOfName(name.toString())
                    .ifPresent(
                            id -> assertThat(address.endpoint(id, "SSL").host()).isEqualTo(name.toString()));
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            shared.listeners | PLAINTEXT://example.org:9094 | needs either {id} in its host or a range of ports
            shared.listeners | PLAINTEXT://n{id}.example.org:9100-9109 | needs either {id} in its host or a range of ports
            shared.listeners | PLAINTEXT://n{id}.example.org:9094 | needs an SSL or SASL_SSL listener
            shared.listeners | OTHER://example.org:9100-9109 | names no entry of listeners
            shared.listeners | PLAINTEXT://:9100-9109 | needs a host
            shared.listeners | PLAINTEXT://example.org:9109-9100 | the lower one first
            shared.listeners | PLAINTEXT://example.org:9100-9999 | more than 256 ports
            shared.listeners | PLAINTEXT://example.org:9090-9099 | includes port 9092
            shared.listeners | PLAINTEXT://example.org:9100-9100 | has no port for node 1
            shared.listeners | PLAINTEXT://a:9100-9101,PLAINTEXT://b:9200-9201 | repeats a listener
            shared.listeners | example.org:9100-9109 | must be NAME://
            proxy.protocol.listeners | PLAINTEXT | proxy.protocol.trusted.addresses: must name the load balancers
            proxy.protocol.listeners | OTHER | OTHER is neither HTTP nor an entry of listeners
            proxy.protocol.trusted.addresses | example.org | is not an IP address
            """)
    void namesTheCauseOfAnInvalidValue(String key, String value, String cause) {
        assertThatThrownBy(() -> BrokerConfig.of(Map.of(key, value)))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining(cause);
    }
}
