// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.gateway.memory.GatewayMemory;
import io.vertx.core.Vertx;
import io.vertx.ext.web.Router;
import java.net.Socket;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
final class BodyMemoryTest {

    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void close() {
        vertx.close().await();
    }

    @Test
    void clientsThatLeaveBeforeTheyGetMemoryKeepNone() throws Exception {
        Semaphore steps = new Semaphore(0);
        Router router = Router.router(vertx);
        router.post("/leaves").handler(ctx -> {
            ctx.request()
                    .connection()
                    .closeHandler(closed -> vertx.runOnContext(later -> {
                        ctx.next();
                        steps.release();
                    }));
            steps.release();
        });
        router.post().handler(HttpMemory::takeForBody).handler(ctx -> ctx.end());
        int port = vertx.createHttpServer()
                .requestHandler(router)
                .listen(0, "127.0.0.1")
                .await()
                .actualPort();

        // Each request reserves 12 MiB, of a sixteenth of the heap.
        for (long i = GatewayMemory.of(vertx).plan().heapBytes() / 16 / (12 << 20); i >= 0; i--) {
            try (Socket socket = new Socket("127.0.0.1", port)) {
                sendHead(socket, "/leaves");
                steps.acquire();
            }
            steps.acquire();
        }

        try (Socket socket = new Socket("127.0.0.1", port)) {
            sendHead(socket, "/stays");
            assertThat(socket.getInputStream().readNBytes(12))
                    .asString(US_ASCII)
                    .isEqualTo("HTTP/1.1 200");
        }
    }

    private static void sendHead(Socket socket, String path) throws Exception {
        socket.getOutputStream()
                .write(("POST " + path + " HTTP/1.1\r\nhost: localhost\r\ncontent-length: 3000000\r\n\r\n")
                        .getBytes(US_ASCII));
    }
}
