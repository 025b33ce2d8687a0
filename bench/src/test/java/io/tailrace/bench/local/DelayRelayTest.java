// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.local;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

class DelayRelayTest {

    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    @Test
    void delaysBothDirectionsAndForwardsMoreThanItsWindowBeforeTheClose() throws Exception {
        byte[] response = new byte[10 << 20];
        new Random(1).nextBytes(response);
        try (ExecutorService thread = Executors.newSingleThreadExecutor();
                ServerSocket server = new ServerSocket(0, 1, LOOPBACK);
                DelayRelay relay = DelayRelay.start(
                        new InetSocketAddress(LOOPBACK, 0),
                        new InetSocketAddress(LOOPBACK, server.getLocalPort()),
                        Duration.ofMillis(40));
                Socket client = new Socket(LOOPBACK, relay.port())) {
            Future<Integer> request = thread.submit(() -> {
                try (Socket accepted = server.accept()) {
                    int received = accepted.getInputStream().read();
                    accepted.getOutputStream().write(response);
                    return received;
                }
            });
            long startNs = System.nanoTime();
            client.getOutputStream().write(7);
            byte[] first = client.getInputStream().readNBytes(1);
            // Only a lower bound, which holds on any machine.
            assertThat(Duration.ofNanos(System.nanoTime() - startNs)).isGreaterThanOrEqualTo(Duration.ofMillis(40));
            byte[] rest = client.getInputStream().readAllBytes();
            assertThat(ByteBuffer.allocate(response.length).put(first).put(rest).array())
                    .isEqualTo(response);
            assertThat(request.get()).isEqualTo(7);
        }
    }
}
