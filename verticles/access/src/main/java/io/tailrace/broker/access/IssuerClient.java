// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import io.tailrace.broker.nodes.JvmProxy;
import io.tailrace.protocol.tls.TlsStores;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.TrustOptions;
import java.io.IOException;
import java.net.URI;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** An HTTP client for a token issuer, with a timeout and a limit on the response size. Thread-safe. */
final class IssuerClient {

    private static final long TIMEOUT_MS = 5_000;
    private static final int MAX_RESPONSE_BYTES = 1 << 20;
    private static final int MAX_ERROR_CHARS = 200;

    private final Future<HttpClient> client;

    /** @param tls Kafka's {@code ssl.*} settings of a client; empty for the certificates that the JVM trusts */
    IssuerClient(Vertx vertx, Map<String, String> tls) {
        this.client = vertx.executeBlocking(() -> {
            HttpClientOptions options = new HttpClientOptions().setConnectTimeout((int) TIMEOUT_MS);
            TlsStores stores = TlsStores.of(tls);
            stores.trusted().map(TrustOptions::wrap).ifPresent(options::setTrustOptions);
            stores.keys().map(KeyCertOptions::wrap).ifPresent(options::setKeyCertOptions);
            return vertx.createHttpClient(options);
        });
    }

    Future<Buffer> get(URI address) {
        return send(HttpMethod.GET, address, Map.of(), Buffer.buffer());
    }

    Future<Buffer> post(URI address, Map<String, String> headers, String body) {
        return send(HttpMethod.POST, address, headers, Buffer.buffer(body));
    }

    private Future<Buffer> send(HttpMethod method, URI address, Map<String, String> headers, Buffer body) {
        RequestOptions options = JvmProxy.requestTo(address).setMethod(method).setTimeout(TIMEOUT_MS);
        headers.forEach(options::putHeader);
        return client.compose(it -> it.request(options))
                .compose(request -> request.send(body).compose(IssuerClient::body))
                .timeout(TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }

    private static Future<Buffer> body(HttpClientResponse response) {
        Buffer body = Buffer.buffer();
        response.handler(part -> {
            if (body.length() + part.length() > MAX_RESPONSE_BYTES) {
                response.request().reset();
            } else {
                body.appendBuffer(part);
            }
        });
        return response.end()
                .compose(end -> response.statusCode() == 200
                        ? Future.succeededFuture(body)
                        : Future.failedFuture(new IOException("the response is " + response.statusCode() + " "
                                + body.getString(0, Math.min(MAX_ERROR_CHARS, body.length())))));
    }
}
