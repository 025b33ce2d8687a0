// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.request.Responses;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ThrottleTimeTest {

    /** A response whose version has no place for it is written all the same. */
    @ParameterizedTest
    @EnumSource(ApiKeys.class)
    void everyResponseCanBeWrittenWithAThrottleTime(ApiKeys api) {
        for (short version = api.oldestVersion(); version <= api.latestVersion(); version++) {
            ApiMessage response = api.messageType.newResponse();
            Responses.tellThrottleTime(response, 7);
            assertThat(MessageUtil.toByteBufferAccessor(response, version)
                            .buffer()
                            .remaining())
                    .isNotNegative();
        }
    }

    @ParameterizedTest
    @EnumSource(
            value = ApiKeys.class,
            names = {"PRODUCE", "FETCH", "METADATA", "CREATE_TOPICS", "HEARTBEAT"})
    void clientsGetTheirThrottleTime(ApiKeys api) {
        ApiMessage response = api.messageType.newResponse();
        Responses.tellThrottleTime(response, 7);
        assertThat(response.toString()).contains("throttleTimeMs=7");
    }
}
