// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import io.netty.buffer.ByteBuf;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.internal.runtime.VertxInternals;
import io.tailrace.client.internal.runtime.VertxInternals.Requests;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetSocket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * One connection to a broker. Requests are pipelined, and responses arrive in the same order. It runs only on the
 * client's context.
 */
public final class Connection {

    private static final Set<Api> HANDSHAKE_APIS =
            EnumSet.of(Api.API_VERSIONS, Api.SASL_HANDSHAKE, Api.SASL_AUTHENTICATE);

    private static final class Pending {

        private final Api api;
        private final short version;
        private final Duration timeout;
        private final @Nullable Object measured;
        private final Promise<ApiMessage> response = Promise.promise();
        private long timerId = -1;

        private Pending(Api api, short version, Duration timeout, @Nullable Object measured) {
            this.api = api;
            this.version = version;
            this.timeout = timeout;
            this.measured = measured;
        }
    }

    private final Vertx vertx;
    private final VertxInternals internals;
    private final NetSocket socket;
    private final ClientOptions options;
    private final String broker;
    private final FirstContact contact;
    private final @Nullable Requests metrics;
    private final Deque<Pending> inFlight = new ArrayDeque<>();
    private final Map<Short, ApiVersion> versions = new HashMap<>();
    private final Promise<Void> closed = Promise.promise();
    private final Runnable onWaiting;
    private int correlationId;

    /** When the broker last sent bytes, or else when the client began to wait for them. */
    private long silentSinceMs;

    /** The requests that wait for the end of a throttle time. */
    private final Deque<ByteBuf> held = new ArrayDeque<>();

    /** The number of throttle timers that are running. Requests are held back while it is above 0. */
    private int throttles;

    /** The value of {@link #correlationId} at the last call of {@link #isIdle}. */
    private int correlationIdAtIdleCheck;

    /** The lifetime of the SASL session, or 0 if it does not expire. */
    private long loginMs;

    private long nextLoginMs = Long.MAX_VALUE;
    private Future<Connection> latestLogin = Future.succeededFuture(this);

    private boolean isRetired;

    /** True once the broker has responded to a request beyond the handshake. */
    private boolean hasServed;

    /** The reason why the client closed the connection; null if the broker closed it. */
    private @Nullable String reason;

    private Connection(
            Vertx vertx,
            VertxInternals internals,
            NetSocket socket,
            ClientOptions options,
            String broker,
            FirstContact contact,
            @Nullable Requests metrics,
            Runnable onWaiting) {
        this.onWaiting = onWaiting;
        this.vertx = vertx;
        this.internals = internals;
        this.socket = socket;
        this.options = options;
        this.broker = broker;
        this.contact = contact;
        this.metrics = metrics;
        FrameDecoder frames = new FrameDecoder(this::take, () -> end("it does not speak Kafka's protocol"));
        internals.read(socket, bytes -> {
            silentSinceMs = SteadyClock.nowMs();
            frames.accept(bytes);
        });
        socket.exceptionHandler(failure -> end(String.valueOf(failure.getMessage())));
        socket.closeHandler(gone -> onClosed());
    }

    /**
     * Completes when the broker has listed its API versions and the client has logged in.
     *
     * @param onWaiting called when the connection begins to wait for a response
     */
    static Future<Connection> ready(
            Vertx vertx,
            VertxInternals internals,
            NetSocket socket,
            ClientOptions options,
            ConnectionSecurity security,
            String broker,
            FirstContact contact,
            @Nullable Requests metrics,
            Runnable onWaiting) {
        Connection connection = new Connection(vertx, internals, socket, options, broker, contact, metrics, onWaiting);
        short first = 0; // Use version 0 of ApiVersions, which every broker supports
        return connection
                .<ApiVersionsResponseData>send(new ApiVersionsRequestData(), first, options.requestTimeout())
                .map(response -> {
                    response.apiKeys().forEach(api -> connection.versions.put(api.apiKey(), api));
                    return connection;
                })
                .compose(negotiated -> connection.logIn(security))
                .onFailure(refused -> connection.close());
    }

    private Future<Connection> logIn(ConnectionSecurity security) {
        long startMs = SteadyClock.nowMs();
        return security.login()
                .map(fixed -> security.current(fixed, internals, vertx.getOrCreateContext())
                        .compose(login -> new SaslLogin(
                                        vertx, this, login, () -> security.token(internals, vertx.getOrCreateContext()))
                                .run()))
                .orElseGet(() -> Future.succeededFuture(0L))
                .map(lifetimeMs -> {
                    loginMs = lifetimeMs;
                    nextLoginMs = lifetimeMs > 0 ? startMs + lifetimeMs / 2 : Long.MAX_VALUE;
                    return this;
                });
    }

    /**
     * Logs in again (KIP-368) if half of the login's time is over. Call it before each request on a connection that must
     * outlive its login. A refusal closes the connection, so that the login of the next one reports it.
     */
    Future<Connection> withFreshLogin(ConnectionSecurity security) {
        if (SteadyClock.nowMs() >= nextLoginMs && inFlight.isEmpty()) {
            nextLoginMs = Long.MAX_VALUE;
            latestLogin = logIn(security).recover(refused -> {
                end("the new login has failed: " + refused.getMessage());
                return Future.failedFuture(disconnected());
            });
        }
        return latestLogin;
    }

    /**
     * Sends a request in the highest version that both sides support.
     *
     * @param newest the highest version for which the caller has filled in the request
     * @return fails with a {@link DisconnectException} if the connection closes first, or with an {@link
     *     UnsupportedVersionException}
     */
    public <R extends ApiMessage> Future<R> ask(ApiMessage request, int newest) {
        return ask(request, newest, options.requestTimeout());
    }

    /** Like {@link #ask(ApiMessage, int)}, with another timeout. The connection is closed when it expires. */
    public <R extends ApiMessage> Future<R> ask(ApiMessage request, int newest, Duration timeout) {
        ApiVersion known = versions.get(request.apiKey());
        if (known == null || known.minVersion() > newest) {
            return Future.failedFuture(new UnsupportedVersionException(
                    "the broker does not support " + Api.of(request) + " up to version " + newest));
        }
        try {
            return send(request, (short) Math.min(newest, known.maxVersion()), timeout);
        } catch (UnsupportedVersionException inexpressible) {
            return Future.failedFuture(inexpressible);
        }
    }

    public boolean supports(Api api, int version) {
        ApiVersion known = versions.get(api.key());
        return known != null && known.minVersion() <= version && version <= known.maxVersion();
    }

    @SuppressWarnings("unchecked") // each API has one response class
    private <R extends ApiMessage> Future<R> send(ApiMessage request, short version, Duration timeout) {
        if (closed.future().isComplete()) {
            return Future.failedFuture(disconnected());
        }
        Api api = Api.of(request);
        ByteBuf bytes = encode(api.frame(request, version, correlationId++, options.clientId()));
        Pending pending = new Pending(
                api, version, timeout, metrics == null ? null : metrics.sent(api.name(), bytes.readableBytes()));
        inFlight.add(pending);
        if (inFlight.size() == 1) {
            beginWaiting();
        }
        if (throttles > 0) {
            held.add(bytes);
        } else {
            internals.write(socket, bytes);
            startTimer(pending);
        }
        return pending.response.future().map(it -> (R) it);
    }

    private ByteBuf encode(RequestFrame frame) {
        int size = frame.sizeBytes();
        ByteBuf bytes = internals.allocate(socket, size);
        try {
            frame.writeTo(bytes.nioBuffer(0, size));
            return bytes.writerIndex(size);
        } catch (RuntimeException failure) {
            bytes.release();
            throw failure;
        }
    }

    private void beginWaiting() {
        silentSinceMs = SteadyClock.nowMs();
        onWaiting.run();
    }

    /** Returns how long the broker has sent nothing although it owes a response, or -1 if it owes none. */
    long silenceMs(long nowMs) {
        return inFlight.isEmpty() || throttles > 0 ? -1 : nowMs - silentSinceMs;
    }

    private void startTimer(Pending pending) {
        long ms = pending.timeout.toMillis();
        pending.timerId = vertx.setTimer(ms, late -> abort("no response to " + pending.api + " in " + ms + " ms"));
    }

    /** Holds back requests and suspends their timeouts, because the broker reads nothing for this time (KIP-219). */
    private void throttle(int ms) {
        if (throttles++ == 0) {
            inFlight.forEach(pending -> vertx.cancelTimer(pending.timerId));
        }
        vertx.setTimer(ms, over -> {
            if (--throttles == 0) {
                held.forEach(bytes -> internals.write(socket, bytes));
                held.clear();
                inFlight.forEach(this::startTimer);
                beginWaiting();
            }
        });
    }

    private void take(ByteBuffer frame) {
        Pending first = inFlight.poll();
        if (first == null) {
            end("the broker sent a response without a request");
            return;
        }
        vertx.cancelTimer(first.timerId);
        if (metrics != null) {
            metrics.responded(first.measured, frame.remaining());
        }
        Api api = first.api;
        ApiMessage response;
        try {
            response = api.read(frame, first.version);
        } catch (RuntimeException unreadable) {
            end("the response to " + api + " is malformed: " + unreadable.getMessage());
            first.response.fail(disconnected());
            return;
        }
        if (!hasServed && !HANDSHAKE_APIS.contains(api)) {
            hasServed = true;
            contact.made();
        }
        int throttleMs = api.throttleMs(response);
        if (throttleMs > 0) {
            throttle(throttleMs);
        }
        first.response.complete(response);
        closeIfRetired();
    }

    private void onClosed() {
        closed.complete();
        held.forEach(ByteBuf::release);
        held.clear();
        DisconnectException failure = disconnected();
        if (!hasServed && !inFlight.isEmpty()) {
            contact.failed(broker, failure, SteadyClock.nowMs());
        }
        while (!inFlight.isEmpty()) {
            Pending left = inFlight.remove();
            vertx.cancelTimer(left.timerId);
            if (metrics != null) {
                metrics.lost(left.measured);
            }
            left.response.fail(failure);
        }
        if (metrics != null) {
            metrics.close();
        }
    }

    private DisconnectException disconnected() {
        return new DisconnectException(
                reason == null
                        ? broker + " has closed the connection"
                        : "connection to " + broker + " closed: " + reason);
    }

    private void end(String cause) {
        if (reason == null) {
            reason = cause;
        }
        socket.close();
    }

    /** Closes the connection to a broker that may no longer read from it. */
    void abort(String cause) {
        if (reason == null) {
            reason = cause;
        }
        internals.abort(socket);
    }

    /** Returns a future that completes when the connection has closed, for any reason. */
    Future<Void> closed() {
        return closed.future();
    }

    long loginMs() {
        return loginMs;
    }

    /** Returns true if no request is in flight, and none was sent since the previous call. */
    boolean isIdle() {
        boolean isIdle = correlationId == correlationIdAtIdleCheck && inFlight.isEmpty();
        correlationIdAtIdleCheck = correlationId;
        return isIdle;
    }

    /** Closes the connection after the last response. The caller must send no further requests. */
    void retire() {
        isRetired = true;
        closeIfRetired();
    }

    private void closeIfRetired() {
        if (isRetired && inFlight.isEmpty()) {
            close();
        }
    }

    void close() {
        end("the client no longer needs it");
    }
}
