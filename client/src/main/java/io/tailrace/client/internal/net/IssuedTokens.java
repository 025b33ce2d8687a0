// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.client.internal.runtime.VertxInternals;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.URLEncoder;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.jspecify.annotations.Nullable;

/**
 * Gets tokens from a login service with a client secret (RFC 6749, client credentials). A token is used until most of its
 * lifetime is over.
 */
public final class IssuedTokens implements Tokens {

    private static final long TIMEOUT_MS = 10_000;
    private static final int OK = 200;
    private static final int REQUEST_TIMEOUT = 408;
    private static final int TOO_MANY_REQUESTS = 429;
    private static final int SERVER_ERROR = 500;

    private final URI issuer;
    private final String client;
    private final String secret;
    private final String scope;
    private @Nullable Future<String> current;
    private long freshMs;
    private long issuedSteadyMs;
    private long issuedWallMs;

    /** @param scope empty for the service's default scope */
    public IssuedTokens(URI issuer, String client, String secret, String scope) {
        if (issuer.getHost() == null) {
            throw new IllegalArgumentException("the token endpoint is not an absolute URL: " + issuer);
        }
        this.issuer = issuer;
        this.client = client;
        this.secret = secret;
        this.scope = scope;
    }

    @Override
    public synchronized Future<String> next(VertxInternals vertx, Context own) {
        if (current == null || current.failed() || current.succeeded() && ageMs() > freshMs) {
            current = ask(vertx);
        }
        Promise<String> token = Promise.promise();
        current.onComplete(done -> own.runOnContext(back -> token.handle(done)));
        return token.future();
    }

    /** The wall clock may be set back, and the steady clock may stop while the machine sleeps, so the larger age counts. */
    private long ageMs() {
        return Math.max(SteadyClock.nowMs() - issuedSteadyMs, System.currentTimeMillis() - issuedWallMs);
    }

    private Future<String> ask(VertxInternals vertx) {
        HttpClient http = vertx.newHttpClient(new HttpClientOptions());
        String form = "grant_type=client_credentials" + (scope.isEmpty() ? "" : "&scope=" + encoded(scope));
        return http.request(HttpRequests.to(HttpMethod.POST, issuer)
                        .setTimeout(TIMEOUT_MS)
                        .putHeader("Authorization", HttpRequests.basic(encoded(client), encoded(secret)))
                        .putHeader("Content-Type", "application/x-www-form-urlencoded")
                        .putHeader("Accept", "application/json"))
                .compose(request ->
                        request.exceptionHandler(reportedByTheResponse -> {}).send(Buffer.buffer(form)))
                .compose(response -> response.body().map(body -> read(response.statusCode(), body)))
                .eventually(() -> http.close());
    }

    private synchronized String read(int status, Buffer body) {
        if (status == REQUEST_TIMEOUT || status == TOO_MANY_REQUESTS || status >= SERVER_ERROR) {
            throw new NetworkException("%s is not available: status %d".formatted(issuer, status));
        }
        JsonObject response = status == OK ? body.toJsonObject() : new JsonObject();
        String token = response.getString("access_token");
        if (token == null) {
            throw new SaslAuthenticationException(
                    "%s has issued no token for %s: status %d".formatted(issuer, client, status));
        }
        // Microsoft Entra's v1 endpoint sends the number as a string.
        long seconds = response.getValue("expires_in") instanceof String text
                ? Long.parseLong(text.strip())
                : response.getLong("expires_in", 0L);
        freshMs = seconds * 800;
        issuedSteadyMs = SteadyClock.nowMs();
        issuedWallMs = System.currentTimeMillis();
        return token;
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, UTF_8);
    }
}
