// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.support.FreePorts;
import io.tailrace.support.KafkaCluster;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;

/** The source is Apache Kafka. */
@Tag("kafka-peer")
final class MirrorOfKafkaIT extends SwitchCases {
    @Override
    AutoCloseable startSource(Path dir, int port, String listeners, String... settings) throws Exception {
        int controller = FreePorts.one();
        String scram = "org.apache.kafka.common.security.scram.ScramLoginModule required;";
        Stream<String> own = Stream.of(
                "listeners",
                listeners + ",CONTROLLER://127.0.0.1:" + controller,
                "listener.security.protocol.map",
                "PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
                "listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config",
                scram,
                "listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config",
                scram);
        return KafkaCluster.single(
                dir, port, controller, Stream.concat(own, Stream.of(settings)).toArray(String[]::new));
    }
}
