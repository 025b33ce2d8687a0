// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.bus.StoppedException;
import io.vertx.core.Vertx;
import io.vertx.ext.web.Router;
import java.io.IOException;
import java.net.Socket;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class RefusalsTest {

    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void close() {
        vertx.close().await();
    }

    @Test
    void onlyABugIsAnInternalError() throws IOException {
        assertThat(statusAfter(new StoppedException("the gateway has stopped", null)))
                .endsWith("503");
        assertThat(statusAfter(Errors.NOT_LEADER_OR_FOLLOWER.exception())).endsWith("503");
        assertThat(statusAfter(new TimeoutException())).endsWith("504");
        assertThat(statusAfter(new IllegalStateException("planted"))).endsWith("500");
    }

    private String statusAfter(Throwable failure) throws IOException {
        Router router = Router.router(vertx);
        router.get().handler(ctx -> ctx.fail(failure));
        Refusals.mount(router);
        int port = vertx.createHttpServer()
                .requestHandler(router)
                .listen(0, "127.0.0.1")
                .await()
                .actualPort();
        try (Socket socket = new Socket("127.0.0.1", port)) {
            socket.getOutputStream().write("GET / HTTP/1.1\r\nhost: localhost\r\n\r\n".getBytes(US_ASCII));
            return new String(socket.getInputStream().readNBytes(12), US_ASCII);
        }
    }
}
