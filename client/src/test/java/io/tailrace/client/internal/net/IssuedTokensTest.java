// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.tailrace.client.internal.runtime.Retries;
import io.tailrace.client.internal.runtime.VertxInternals;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.URI;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Isolated("changes the JVM's proxy")
class IssuedTokensTest {

    private final Vertx vertx = Vertx.vertx();
    private final AtomicInteger requests = new AtomicInteger();

    @AfterEach
    void close() {
        vertx.close().await();
    }

    @ParameterizedTest
    @CsvSource({"400, false", "401, false", "429, true", "503, true"})
    void retriesOnlyWhileTheServiceIsUnavailable(int status, boolean isRetried) {
        IssuedTokens tokens = tokens(status, "");

        assertThat(Retries.isRetriable(catchThrowable(() -> next(tokens)))).isEqualTo(isRetried);
    }

    @Test
    void acceptsTheLifetimeAsAString() {
        IssuedTokens tokens = tokens(200, "{\"access_token\":\"t\",\"expires_in\":\"3599\"}");

        assertThat(next(tokens)).isEqualTo("t");
        assertThat(next(tokens)).isEqualTo("t");
        assertThat(requests).hasValue(1);
    }

    private IssuedTokens tokens(int status, String body) {
        HttpServer service = vertx.createHttpServer()
                .requestHandler(request -> {
                    requests.incrementAndGet();
                    request.response().setStatusCode(status).end(body);
                })
                .listen(0, "127.0.0.1")
                .await();
        return new IssuedTokens(URI.create("http://127.0.0.1:" + service.actualPort()), "client", "secret", "");
    }

    private String next(IssuedTokens tokens) {
        return tokens.next(VertxInternals.of(vertx), vertx.getOrCreateContext()).await();
    }

    @Test
    void followsTheProxyOfTheJvm() {
        HttpServer proxy = vertx.createHttpServer()
                .requestHandler(request -> request.response().end("{\"access_token\":\"for " + request.uri() + "\"}"))
                .listen(0, "127.0.0.1")
                .await();
        HttpServer service = vertx.createHttpServer()
                .requestHandler(request -> request.response().end("{\"access_token\":\"direct\"}"))
                .listen(0, "127.0.0.1")
                .await();
        URI issuer = URI.create("http://127.0.0.1:" + service.actualPort() + "/token");
        ProxySelector before = ProxySelector.getDefault();
        ProxySelector.setDefault(ProxySelector.of(new InetSocketAddress("127.0.0.1", proxy.actualPort())));
        try {
            assertThat(next(new IssuedTokens(issuer, "client", "secret", ""))).isEqualTo("for " + issuer);
        } finally {
            ProxySelector.setDefault(before);
        }
    }
}
