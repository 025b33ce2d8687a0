// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import io.tailrace.broker.nodes.JvmProxy;
import io.tailrace.protocol.tls.TlsStores;
import io.vertx.core.Context;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An HTTP client for a token issuer, with a timeout and a limit on the response size. Requests are rare, so each first
 * checks whether the files of its stores have changed. Thread-safe.
 */
final class IssuerClient {

    private static final Logger LOG = LoggerFactory.getLogger(IssuerClient.class);

    private static final long TIMEOUT_MS = 5_000;
    private static final int MAX_RESPONSE_BYTES = 1 << 20;
    private static final int MAX_ERROR_CHARS = 200;

    private record Loaded(TlsStores stores, HttpClient client) {}

    /** Owns the clients, which would otherwise close with the verticle that has caused a reload. */
    private final Context context;

    private final Map<String, String> tls;
    private @Nullable Loaded loaded;
    private String refusal = "";

    /** @param tls Kafka's {@code ssl.*} settings of a client; empty for the certificates that the JVM trusts */
    IssuerClient(Vertx vertx, Map<String, String> tls) {
        this.context = vertx.getOrCreateContext();
        this.tls = tls;
    }

    /** Returns a client with the current content of the stores, or the last one if they are unusable. It blocks. */
    private synchronized HttpClient client() {
        Loaded old = loaded;
        if (old == null) {
            return open(TlsStores.of(tls));
        }
        if (Stream.of(old.stores.identity().source(), old.stores.trust().source())
                .allMatch(it -> it.equals(it.readAgain()))) {
            return old.client;
        }
        try {
            HttpClient renewed = open(TlsStores.ofClient(tls));
            LOG.info("reloaded certificates for the login service");
            // Its connections rest on the old stores, but requests that have just got it must still complete.
            context.owner().setTimer(TIMEOUT_MS, due -> old.client
                    .close()
                    .onFailure(failure -> LOG.debug("could not close a client of the login service", failure)));
            return renewed;
        } catch (IllegalArgumentException unusable) {
            if (!refusal.equals(unusable.getMessage())) {
                refusal = String.valueOf(unusable.getMessage());
                LOG.warn("could not reload certificates for the login service; keeping the current ones: {}", refusal);
            }
            return old.client;
        }
    }

    private HttpClient open(TlsStores stores) {
        HttpClientOptions options = new HttpClientOptions().setConnectTimeout((int) TIMEOUT_MS);
        stores.trusted().map(TrustOptions::wrap).ifPresent(options::setTrustOptions);
        stores.keys().map(KeyCertOptions::wrap).ifPresent(options::setKeyCertOptions);
        HttpClient client = context.owner().createHttpClient(options);
        loaded = new Loaded(stores, client);
        refusal = "";
        return client;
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
        return context.executeBlocking(this::client, false)
                .compose(it -> it.request(options))
                .map(request -> request.exceptionHandler(reportedByTheResponse -> {}))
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
