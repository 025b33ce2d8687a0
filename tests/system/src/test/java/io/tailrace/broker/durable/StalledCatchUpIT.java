// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.durable;

import static io.tailrace.broker.durable.StreamClient.TEXT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.support.FreePorts;
import io.tailrace.support.TestOptions;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node with a heap of 256 MB. {@code -Dtailrace.full=true} gives the stream 100 MB. */
@Tag("cluster")
@Timeout(900)
final class StalledCatchUpIT {

    private static final int MEGABYTES = TestOptions.size(12, 100);
    private static final int READERS = 100;
    private static final String MEGABYTE = "x".repeat(999_999) + "\n";

    @Test
    void stalledReadersKeepNoOtherClientFromReading(@TempDir Path dir) throws Exception {
        int port = FreePorts.one();
        List<Socket> stalled = new ArrayList<>();
        try (ClusterProcesses cluster = new ClusterProcesses(dir, 1)) {
            cluster.start(1, "http.port", Integer.toString(port));
            StreamClient streams = new StreamClient(port);
            cluster.eventually(
                    () -> assertThat(streams.put("s", TEXT, "").statusCode()).isIn(200, 201));
            for (int i = 0; i < MEGABYTES; i++) {
                assertThat(streams.post("s", TEXT, MEGABYTE).statusCode()).isEqualTo(204);
            }
            for (int i = 0; i < READERS; i++) {
                Socket reader = new Socket();
                stalled.add(reader);
                reader.setReceiveBufferSize(4_096);
                reader.connect(new InetSocketAddress("127.0.0.1", port));
                reader.getOutputStream().write("GET /v1/stream/s HTTP/1.0\r\nHost: localhost\r\n\r\n".getBytes(UTF_8));
            }
            for (Socket reader : stalled) {
                assertThat(reader.getInputStream().readNBytes(12))
                        .asString(UTF_8)
                        .isEqualTo("HTTP/1.0 200");
            }

            long startNs = System.nanoTime();
            assertThat(streams.put("other", TEXT, MEGABYTE).statusCode()).isEqualTo(201);
            assertThat(streams.get("other").body().length()).isEqualTo(MEGABYTE.length());
            System.out.printf(
                    "beside the stalled readers, 1 MB was written and read in %d ms%n",
                    (System.nanoTime() - startNs) / 1_000_000);

            InputStream resumed = stalled.getLast().getInputStream();
            assertThat(new String(resumed.readAllBytes(), UTF_8)
                            .split("\r\n\r\n", 2)[1].equals(MEGABYTE.repeat(MEGABYTES)))
                    .isTrue();
            assertThat(cluster.outputs()).doesNotContain("OutOfMemory");
        } finally {
            for (Socket reader : stalled) {
                reader.close();
            }
        }
    }
}
