// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import java.net.Socket;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Some clients, such as HttpURLConnection, read a response with "Connection: close" up to the end of the stream. */
final class ClosingResponseTest {

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theConnectionEndsAfterTheWholeResponse(boolean respondsLater) throws Exception {
        Vertx vertx = Vertx.vertx();
        try {
            int port = vertx.createHttpServer()
                    .requestHandler(request -> {
                        Answers.closeAfter(request);
                        if (respondsLater) {
                            request.body()
                                    .onSuccess(body -> vertx.setTimer(
                                            20, due -> request.response().end(body)));
                        } else {
                            request.response().end("text");
                        }
                    })
                    .listen(0, "127.0.0.1")
                    .await()
                    .actualPort();
            try (Socket client = new Socket("127.0.0.1", port)) {
                client.setSoTimeout(60_000);
                client.getOutputStream()
                        .write("POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 4\r\n\r\ntext"
                                .getBytes(US_ASCII));

                assertThat(client.getInputStream())
                        .asString(US_ASCII)
                        .contains("connection: close")
                        .endsWith("text");
            }
        } finally {
            vertx.close().await();
        }
    }
}
