// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.gateway.http.HttpMemory;
import io.tailrace.protocol.streams.StreamReply;
import io.tailrace.protocol.streams.StreamReply.Status;
import io.tailrace.protocol.streams.StreamRequest;
import io.tailrace.protocol.streams.StreamSettings;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.ext.web.Router;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
final class LargeReadsTest {

    private final Vertx vertx = Vertx.vertx();
    private final Semaphore handled = new Semaphore(0);

    @AfterEach
    void close() {
        vertx.close().await();
    }

    /** Returns a reply of this many MiB, which takes only one. */
    private static StreamReply reply(int mebibytes) {
        List<ByteBuffer> messages = Collections.nCopies(mebibytes, ByteBuffer.allocate(1 << 20));
        return new StreamReply(
                Status.OK,
                "",
                StreamSettings.of("text/plain"),
                StreamOffset.ZERO.text(),
                true,
                false,
                messages,
                Optional.empty());
    }

    @Test
    void theRepliesThatWaitForMemoryAreLimited() throws Exception {
        StreamReply small = reply(1);
        Router router = Router.router(vertx);
        router.get().handler(ctx -> {
            StreamReply reply = ctx.normalizedPath().equals("/small") ? small : reply(64);
            HttpReplies.read(ctx, StreamRequest.read("t", "s", StreamRequest.START, 0), reply, "");
            handled.release();
        });
        int port = vertx.createHttpServer()
                .requestHandler(router)
                .listen(0, "127.0.0.1")
                .await()
                .actualPort();
        try (HttpClient client =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            HttpMemory.Share all = HttpMemory.ofThisProcess()
                    .take((ContextInternal) vertx.getOrCreateContext(), Long.MAX_VALUE / 2)
                    .await();
            CompletableFuture<HttpResponse<Void>> waiting;
            CompletableFuture<HttpResponse<Void>> refused;
            try {
                waiting = get(client, port, "/small");
                refused = get(client, port, "/large");
            } finally {
                all.close();
            }

            assertThat(refused.get().statusCode()).isEqualTo(429);
            assertThat(refused.get().headers().map()).containsKey("retry-after").doesNotContainKey("etag");
            assertThat(waiting.get().statusCode()).isEqualTo(200);
        }
    }

    @Test
    void aClientThatDoesNotReadGivesWayToOthers() throws Exception {
        Router router = Router.router(vertx);
        router.get().handler(ctx -> {
            ctx.request().connection().closeHandler(closed -> handled.release());
            HttpReplies.read(ctx, StreamRequest.read("t", "s", StreamRequest.START, 0), reply(7), "");
        });
        int port = vertx.createHttpServer()
                .requestHandler(router)
                .listen(0, "127.0.0.1")
                .await()
                .actualPort();
        try (Socket stalled = new Socket()) {
            stalled.setReceiveBufferSize(4_096);
            stalled.connect(new InetSocketAddress("127.0.0.1", port));
            stalled.getOutputStream().write("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(UTF_8));
            assertThat(stalled.getInputStream().read()).isEqualTo('H');

            HttpMemory.ofThisProcess()
                    .take((ContextInternal) vertx.getOrCreateContext(), Long.MAX_VALUE / 2)
                    .await()
                    .close();
            handled.acquire();
        }
    }

    private CompletableFuture<HttpResponse<Void>> get(HttpClient client, int port, String path)
            throws InterruptedException {
        CompletableFuture<HttpResponse<Void>> response = client.sendAsync(
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                        .build(),
                HttpResponse.BodyHandlers.discarding());
        handled.acquire();
        return response;
    }
}
