// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class TrustedProxiesTest {

    private static final TrustedProxies PROXIES = new TrustedProxies(List.of("127.0.0.1", "10.0.0.0/8", "::1"));

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    127.0.0.1       | 203.0.113.7                         | 203.0.113.7
                    0:0:0:0:0:0:0:1 | 203.0.113.7:4711                    | 203.0.113.7
                    127.0.0.1       | [2001:db8::1]:4711                  | 2001:db8:0:0:0:0:0:1
                    127.0.0.1       | 198.51.100.1, 203.0.113.7, 10.1.2.3 | 203.0.113.7
                    127.0.0.1       | 198.51.100.1, unknown, 10.1.2.3     | 10.1.2.3
                    127.0.0.1       | localhost                           | 127.0.0.1
                    127.0.0.1       | ''                                  | 127.0.0.1
                    192.0.2.1       | 203.0.113.7                         | 192.0.2.1
                    0.0.0.1         | 203.0.113.7                         | 0.0.0.1
                    ::a00:1         | 203.0.113.7                         | ::a00:1
                    """)
    void believesOnlyAddressesThatTrustedProxiesAppended(String peer, String header, String client) {
        assertThat(PROXIES.client(peer, List.of(header))).isEqualTo(client);
    }

    @Test
    void trustsNobodyByDefault() {
        assertThat(BrokerConfig.defaults().http().trustedProxies().client("127.0.0.1", List.of("203.0.113.7")))
                .isEqualTo("127.0.0.1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"localhost", "*", "10.0.0.0/33", "10.0.0.0/"})
    void rejectsAnythingButAddressesAndRanges(String entry) {
        assertThatThrownBy(() -> new TrustedProxies(List.of(entry))).hasMessageContaining("is not an IP address");
    }
}
