// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ApiTest {

    @ParameterizedTest
    @EnumSource
    void isLaidOutAsKafkaSays(Api api) {
        ApiKeys kafka = ApiKeys.forId(api.key());
        assertThat(api).hasToString(kafka.name());
        for (short version : kafka.allVersions()) {
            assertThat(api.requestHeaderVersion(version)).isEqualTo(kafka.requestHeaderVersion(version));
            assertThat(api.responseHeaderVersion(version)).isEqualTo(kafka.responseHeaderVersion(version));
        }
    }
}
