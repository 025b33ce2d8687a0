// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.tests;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.reactor.KafkaSender;
import io.tailrace.client.reactor.SenderOptions;
import io.tailrace.client.reactor.SenderRecord;
import io.tailrace.testing.InMemoryBroker;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;

/** A program for client/reactor that ends right after {@code sender.close();}. */
@Tag("slow")
class ShortSenderTest {

    static final class Program {
        public static void main(String[] args) {
            KafkaSender<String, String> sender =
                    KafkaSender.create(SenderOptions.create(Map.of("bootstrap.servers", args[0])));
            sender.send(Flux.range(0, 100)
                            .map(i -> SenderRecord.create(new ProducerRecord<String, String>("orders", "" + i), i)))
                    .subscribe();
            sender.close();
        }
    }

    @Test
    void theJvmExitsOnlyWhenTheRecordsAreWritten() throws Exception {
        try (InMemoryBroker broker = InMemoryBroker.start()) {
            String java =
                    Path.of(System.getProperty("java.home"), "bin", "java").toString();
            Process process = new ProcessBuilder(
                            java,
                            "-XX:TieredStopAtLevel=1",
                            "-cp",
                            System.getProperty("java.class.path"),
                            Program.class.getName(),
                            broker.address())
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start();
            try {
                assertThat(process.waitFor(3, TimeUnit.MINUTES)).isTrue();
                assertThat(process.exitValue()).isZero();
            } finally {
                process.destroyForcibly();
            }
            assertThat(broker.records("orders")).hasSize(100);
        }
    }
}
