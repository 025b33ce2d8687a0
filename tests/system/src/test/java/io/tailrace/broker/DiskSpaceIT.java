// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.support.Http;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskSpaceIT {

    @TempDir
    private Path dir;

    @Test
    void aNodeWithoutRoomIsReadyAndNamesTheKeyThatStopsProducers() throws Exception {
        try (BrokerFixture node = BrokerFixture.start(dir, "log.dir.min.free.bytes", Long.toString(Long.MAX_VALUE))) {
            HttpResponse<String> ready = Http.get("http://localhost:" + node.httpPort() + "/readyz");
            assertThat(ready.statusCode()).isEqualTo(200);
            assertThat(ready.body()).startsWith("ok, but only ").contains("log.dir.min.free.bytes", dir.toString());
            String web = "http://localhost:" + node.httpPort();
            assertThat(Http.get(web + "/v1/admin/status").body())
                    .contains("\"status\":\"critical\"", "\"code\":\"disk-full\"");
            assertThat(Http.get(web + "/v1/admin/events").body()).contains("disk-full has begun: node 1: only ");
            assertThat(Http.get(web + "/metrics").body())
                    .contains("tailrace_problems{code=\"disk-full\",severity=\"critical\"} 1.0");
            try (KafkaProducer<String, String> producer =
                    node.stringProducer("retries", "0", "enable.idempotence", "false")) {
                assertThatThrownBy(() -> producer.send(new ProducerRecord<>("greetings", "hello"))
                                .get(60, TimeUnit.SECONDS))
                        .hasMessageContaining("log.dir.min.free.bytes");
            }
        }
    }
}
