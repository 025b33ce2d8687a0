// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.net.ProxyOptions;
import io.vertx.core.net.ProxyType;
import java.net.URI;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Only builds options; no request is sent. */
@Isolated("changes system properties")
final class JvmProxyTest {

    private static final Map<String, String> PROPERTIES = Map.of(
            "https.proxyHost", "proxy.invalid",
            "https.proxyPort", "3128",
            "https.proxyUser", "node",
            "https.proxyPassword", "secret",
            "http.nonProxyHosts", "*.inside.invalid");

    private final Map<Object, Object> before = Map.copyOf(System.getProperties());

    @BeforeEach
    void setProperties() {
        PROPERTIES.forEach(System::setProperty);
    }

    @AfterEach
    void restoreProperties() {
        PROPERTIES.keySet().forEach(name -> System.getProperties().compute(name, (same, now) -> before.get(name)));
    }

    @Test
    void requestUsesTheProxyOfItsScheme() {
        ProxyOptions proxy =
                JvmProxy.requestTo(URI.create("https://store.invalid/a?b=c")).getProxyOptions();

        assertThat(proxy.getType()).isEqualTo(ProxyType.HTTP);
        assertThat(proxy.getHost() + ":" + proxy.getPort()).isEqualTo("proxy.invalid:3128");
        assertThat(proxy.getUsername() + ":" + proxy.getPassword()).isEqualTo("node:secret");
    }

    @Test
    void excludedHostsAreReachedDirectly() {
        assertThat(JvmProxy.requestTo(URI.create("https://store.inside.invalid/"))
                        .getProxyOptions())
                .isNull();
    }
}
