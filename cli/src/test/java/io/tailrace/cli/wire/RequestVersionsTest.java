// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.apache.kafka.common.message.ApiMessageType;
import org.junit.jupiter.api.Test;

class RequestVersionsTest {

    @Test
    void versionsAreThoseOfKafka() {
        for (int[] row : RequestVersions.all()) {
            ApiMessageType type = ApiMessageType.fromApiKey((short) row[0]);
            assertThat((short) row[1])
                    .as(type.name)
                    .isBetween(type.lowestSupportedVersion(), type.highestSupportedVersion(true));
            for (short version = type.lowestSupportedVersion(); version <= row[1]; version++) {
                assertThat(RequestVersions.header(type.apiKey(), version))
                        .as(type.name + " " + version)
                        .isEqualTo(type.requestHeaderVersion(version));
            }
        }
    }

    @Test
    void addressesAreReadAsPeopleWriteThem() {
        assertThat(Address.list("localhost")).containsExactly(new Address("localhost", 9092));
        assertThat(Address.list(" a:1, b:2 ,")).containsExactly(new Address("a", 1), new Address("b", 2));
        assertThat(Address.list("PLAINTEXT://a:1")).containsExactly(new Address("a", 1));
        assertThat(Address.list("[::1]:9093"))
                .containsExactly(new Address("::1", 9093))
                .hasToString("[[::1]:9093]");
        assertThat(Address.list("::1")).containsExactly(new Address("::1", 9092));
        assertThatThrownBy(() -> Address.list("a:b")).hasMessageContaining("is not a valid port");
        assertThatThrownBy(() -> Address.list("a:99999")).hasMessageContaining("is not a valid port");
    }
}
