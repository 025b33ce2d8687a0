// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.durable;

import static io.tailrace.broker.durable.StreamClient.TEXT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.cluster.memory.MemoryAccount;
import io.tailrace.cluster.memory.MemoryUse;
import io.tailrace.cluster.metadata.StreamTopics;
import io.tailrace.support.Eventually;
import io.tailrace.support.Http;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
final class StalledReaderIT {

    @Test
    void aReaderOfEventsThatDoesNotReadGivesWayToOthers(@TempDir Path dir) throws Exception {

        try (BrokerFixture node = BrokerFixture.start(dir);
                Socket stalled = new Socket()) {
            node.topic("stalled", 1, StreamTopics.KEY, "true");
            StreamClient large = new StreamClient(node.httpPort(), "stalled");
            large.put("s", TEXT, "");
            for (int i = 0; i < 8; i++) {
                large.post("s", TEXT, "x".repeat(990_000));
            }
            stalled.setReceiveBufferSize(4_096);
            stalled.connect(new InetSocketAddress("127.0.0.1", node.httpPort()));
            stalled.getOutputStream()
                    .write("GET /v1/topics/stalled/streams/s?offset=-1&live=sse HTTP/1.1\r\nHost: localhost\r\n\r\n"
                            .getBytes(UTF_8));

            // Another response must now wait for the reader's memory. A write fails when the node has closed the
            // connection.
            MemoryAccount responses = node.broker().memory().account(MemoryUse.HTTP_RESPONSES);
            responses.add(responses.maxBytes());
            Eventually.await().untilAsserted(() -> {
                assertThat(Http.get("http://127.0.0.1:" + node.httpPort() + "/v1/topics")
                                .statusCode())
                        .isEqualTo(200);
                assertThatThrownBy(() -> stalled.getOutputStream().write('\n')).isInstanceOf(IOException.class);
            });
        }
    }
}
