// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.access.Certificates;
import io.tailrace.gateway.http.Answers;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.net.PfxOptions;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A node that sends its clients away must still finish their requests. Browsers use HTTP/2 only with TLS. */
@Timeout(120)
@Tag("slow")
final class CloseAfterResponseTest {

    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void close() {
        vertx.close().await();
    }

    @ParameterizedTest
    @CsvSource({"HTTP_1_1, /before", "HTTP_1_1, /within", "HTTP_2, /before", "HTTP_2, /within"})
    void theResponseIsCompleteAndThenTheConnectionCloses(HttpVersion version, String path, @TempDir Path dir)
            throws Exception {
        PfxOptions identity = new PfxOptions()
                .setPath(new Certificates(dir).identity("node").toString())
                .setPassword(Certificates.PASSWORD);
        Promise<Void> closed = Promise.promise();
        int port = vertx.createHttpServer(
                        new HttpServerOptions().setSsl(true).setUseAlpn(true).setKeyCertOptions(identity))
                .connectionHandler(connection -> connection.closeHandler(closed::tryComplete))
                .requestHandler(this::respond)
                .listen(0, "127.0.0.1")
                .await()
                .actualPort();
        HttpClient client = vertx.createHttpClient(new HttpClientOptions()
                .setSsl(true)
                .setUseAlpn(true)
                .setTrustAll(true)
                .setVerifyHost(false)
                .setKeepAliveTimeout(3_600)
                .setHttp2KeepAliveTimeout(3_600)
                .setProtocolVersion(version));
        Promise<String> body = Promise.promise();
        vertx.runOnContext(here -> client.request(HttpMethod.POST, port, "127.0.0.1", path)
                .compose(request -> request.send("second").compose(HttpClientResponse::body))
                .map(Object::toString)
                .onComplete(body));
        assertThat(body.future().await()).isEqualTo(version + " second");
        closed.future().await();
        client.close().await();
    }

    private void respond(HttpServerRequest request) {
        if (request.path().equals("/before")) {
            Answers.closeAfter(request);
        }
        Future<Buffer> body = request.body();
        request.response()
                .setChunked(true)
                .write(request.version() + " ")
                .compose(written -> body)
                .onSuccess(text -> {
                    Answers.closeAfter(request);
                    vertx.setTimer(50, later -> request.response().end(text));
                });
    }
}
