// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.client;

import io.smallrye.mutiny.Uni;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/** Sends requests to the registry. After a retriable failure it tries the next URL, until the timeout. All requests are idempotent. */
final class RegistryConnections {

    private static final String CONTENT_TYPE = "application/vnd.schemaregistry.v1+json";
    private static final int MAX_RESPONSE_BYTES = 32 << 20;
    private static final long MAX_PAUSE_MS = 1_000;

    private final Vertx vertx;
    private final RegistryOptions options;
    private final HttpClient http;

    /** The index of the URL that requests try first. */
    private final AtomicInteger current = new AtomicInteger();

    private volatile boolean isClosed;

    private record Call(String path, @Nullable Buffer body, String authorization, long deadlineNanos) {

        long millisLeft() {
            return TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime());
        }
    }

    RegistryConnections(Vertx vertx, RegistryOptions options) {
        this.vertx = vertx;
        this.options = options;
        try {
            // The method has different return types in Vert.x 4 and 5.
            http = (HttpClient) Vertx.class
                    .getMethod("createHttpClient", HttpClientOptions.class)
                    .invoke(vertx, options.http);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    "cannot create an HTTP client: " + Objects.requireNonNullElse(e.getCause(), e), e);
        }
    }

    /** Sends a GET, or a POST if there is a body, and returns the body of a successful response. */
    Uni<Buffer> send(String path, @Nullable JsonObject body) {
        return Uni.createFrom()
                .deferred(options.authorization::get)
                .chain(authorization -> send(
                        new Call(
                                path,
                                body == null ? null : body.toBuffer(),
                                authorization,
                                System.nanoTime() + options.timeout.toNanos()),
                        1));
    }

    private Uni<Buffer> send(Call call, int attempt) {
        if (isClosed) {
            return Uni.createFrom().failure(new IllegalStateException("the registry client is closed"));
        }
        int position = current.get();
        String url = options.urls.get(position) + call.path();
        return uni(() -> request(url, call)).onFailure().recoverWithUni(cause -> {
            RegistryErrorException failure = cause instanceof RegistryErrorException known
                    ? known
                    : new RegistryErrorException(0, 0, "no response from " + url + ": " + cause, cause);
            if (!failure.isRetriable()) {
                return Uni.createFrom().failure(failure);
            }
            current.compareAndSet(position, (position + 1) % options.urls.size());
            int rounds = attempt / options.urls.size();
            long pauseMs = attempt % options.urls.size() != 0 ? 1 : Math.min(MAX_PAUSE_MS, 50L * rounds * rounds);
            boolean isHopeless = cause instanceof SSLHandshakeException && rounds > 0;
            return isHopeless || pauseMs >= call.millisLeft()
                    ? Uni.createFrom().failure(failure)
                    : pause(pauseMs).chain(() -> send(call, attempt + 1));
        });
    }

    private Uni<Long> pause(long millis) {
        return Uni.createFrom().emitter(emitter -> vertx.setTimer(millis, emitter::complete));
    }

    /**
     * Sends one attempt. It gets only its URL's share of the timeout, so that a silent node leaves time for the others.
     */
    private Future<Buffer> request(String url, Call call) {
        long timeoutMs = Math.max(1, Math.min(call.millisLeft(), options.timeout.toMillis() / options.urls.size()));
        Promise<Buffer> result = Promise.promise();
        RequestOptions head = new RequestOptions()
                .setMethod(call.body() == null ? HttpMethod.GET : HttpMethod.POST)
                .setAbsoluteURI(url)
                .setConnectTimeout(timeoutMs)
                .setIdleTimeout(timeoutMs)
                .putHeader("Accept", CONTENT_TYPE)
                .putHeader("Content-Type", CONTENT_TYPE);
        if (!call.authorization().isEmpty()) {
            head.putHeader("Authorization", call.authorization());
        }
        http.request(head).onFailure(result::tryFail).onSuccess(request -> {
            request.exceptionHandler(result::tryFail);
            long timer = vertx.setTimer(timeoutMs, id -> result.tryFail("timed out after " + timeoutMs + " ms"));
            result.future().onComplete(done -> {
                vertx.cancelTimer(timer);
                if (done.failed() && !(done.cause() instanceof RegistryErrorException)) {
                    request.connection().close().onFailure(done.cause()::addSuppressed);
                }
            });
            (call.body() == null ? request.send() : request.send(call.body()))
                    .onFailure(result::tryFail)
                    .onSuccess(response -> read(url, response, result));
        });
        return result.future();
    }

    private static void read(String url, HttpClientResponse response, Promise<Buffer> result) {
        Buffer body = Buffer.buffer();
        response.exceptionHandler(result::tryFail);
        response.handler(part -> {
            if (body.length() + part.length() <= MAX_RESPONSE_BYTES) {
                body.appendBuffer(part);
            } else {
                result.tryFail("the response is larger than " + MAX_RESPONSE_BYTES + " bytes");
            }
        });
        response.endHandler(end -> {
            if (response.statusCode() == 200) {
                result.tryComplete(body);
            } else {
                result.tryFail(rejection(url, response, body));
            }
        });
    }

    private static RegistryErrorException rejection(String url, HttpClientResponse response, Buffer body) {
        int status = response.statusCode();
        JsonObject error;
        try {
            error = new JsonObject(body);
        } catch (DecodeException fromAProxy) {
            error = new JsonObject();
        }
        return new RegistryErrorException(
                status,
                error.getValue("error_code") instanceof Integer code ? code : status,
                url + " returned " + status + ": " + error.getValue("message", response.statusMessage()),
                null);
    }

    Uni<Void> close() {
        return uni(() -> {
            isClosed = true;
            return http.close();
        });
    }

    static <T> Uni<T> uni(Supplier<Future<T>> start) {
        return Uni.createFrom()
                .emitter(emitter -> start.get().onSuccess(emitter::complete).onFailure(emitter::fail));
    }
}
