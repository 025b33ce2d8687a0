// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.bench.local.CoreSplit;
import io.tailrace.bench.servers.LocalServer;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.PemKeyCertOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ClientSocketTest implements ClientSocket.Listener {
    private final Vertx vertx = Vertx.vertx();
    private final List<String> received = new ArrayList<>();
    private boolean isOpen;

    @AfterEach
    void close() {
        vertx.close().await();
    }

    @Test
    @Timeout(120)
    void exchangesMessagesOfSeveralRecordsOverTlsAndResumesTheSessionOfAPage(@TempDir Path dir) throws Exception {
        try (LocalServer server = new LocalServer(new LocalServer.Place(dir, CoreSplit.of("all"), true));
                Poller poller = new Poller()) {
            String pem = server.certificate().orElseThrow().pem().toString();
            vertx.createHttpServer(new HttpServerOptions()
                            .setSsl(true)
                            .setSslHandshakeTimeout(3_600)
                            .setKeyCertOptions(
                                    new PemKeyCertOptions().setKeyPath(pem).setCertPath(pem)))
                    .webSocketHandler(socket -> socket.textMessageHandler(text -> {
                        Future<Void> unused = socket.writeTextMessage(text.repeat(100_000));
                    }))
                    .listen(server.httpPort(), LocalServer.HOST)
                    .await();
            ClientSocket socket = new ClientSocket(poller, ClientSocket.Endpoint.of(server, "/"), this);

            socket.connect();
            pollUntil(poller, () -> isOpen);
            socket.send("abc");
            pollUntil(poller, () -> !received.isEmpty());
            socket.reset();

            assertThat(received).containsExactly("abc".repeat(100_000));

            ClientSocket.Endpoint anybody = ClientSocket.Endpoint.of(server, "/");
            ClientSocket.Endpoint page = anybody.forPage(0, server.httpPort());
            List<Long> fullHandshakes = new ArrayList<>();
            for (ClientSocket.Endpoint next :
                    List.of(anybody, anybody, page, anybody.forPage(1, server.httpPort()), page)) {
                isOpen = false;
                ClientSocket again = new ClientSocket(poller, next, this);
                again.connect();
                pollUntil(poller, () -> isOpen);
                again.reset();
                fullHandshakes.add(anybody.tls().fullHandshakes().get());
            }
            assertThat(fullHandshakes).containsExactly(1L, 2L, 3L, 4L, 4L);
        }
    }

    private static void pollUntil(Poller poller, BooleanSupplier isDone) throws IOException {
        while (!isDone.getAsBoolean() && !Thread.currentThread().isInterrupted()) {
            poller.poll();
        }
    }

    @Override
    public void onOpen() {
        isOpen = true;
    }

    @Override
    public void onMessage(String message) {
        received.add(message);
    }

    @Override
    public void onFailure(String reason) {
        throw new AssertionError(reason);
    }
}
