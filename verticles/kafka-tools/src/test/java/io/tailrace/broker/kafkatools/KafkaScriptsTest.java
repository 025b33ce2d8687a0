// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.kafkatools;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KafkaScriptsTest {

    @ParameterizedTest
    @CsvSource({
        "kafka-server-start my.properties --override a=b, start --config my.properties --override a=b",
        "start my.properties -o a=b, start --config my.properties -o a=b",
        "start -c my.properties, start -c my.properties",
        "start a=b, start a=b",
        "topics my.properties, topics my.properties"
    })
    void aFileThatABrokerStartsWithNeedsNoOption(String typed, String read) {
        assertThat(KafkaScripts.translate(typed.split(" "))).containsExactly(read.split(" "));
    }
}
