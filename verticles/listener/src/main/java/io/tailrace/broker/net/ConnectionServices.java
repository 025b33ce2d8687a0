// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.channel.Channel;
import io.tailrace.broker.request.ApiRegistry;
import io.tailrace.cluster.access.AddressQuotas;
import io.tailrace.protocol.time.SteadyClock;
import java.net.InetSocketAddress;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.protocol.ApiKeys;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The configuration, handlers, metrics and rate-limited log that the connections of one event loop share. */
final class ConnectionServices {

    private static final Logger LOG = LoggerFactory.getLogger(KafkaListener.class);

    /** The maximum number of log lines about clients, per second and event loop. */
    private static final int LINES = 5;

    private final ListenerConfig config;
    private final ApiRegistry apis;
    private final ListenerDependencies deps;
    private final LogLimiter lines;

    /** Limits the lines about clients that reach a wrong node, which retry without end. */
    private final LogLimiter advice;

    ConnectionServices(ListenerConfig config, ApiRegistry apis, ListenerDependencies deps) {
        this(config, apis, deps, new LogLimiter(LINES), new LogLimiter(LINES, 60_000));
    }

    private ConnectionServices(
            ListenerConfig config, ApiRegistry apis, ListenerDependencies deps, LogLimiter lines, LogLimiter advice) {
        this.lines = lines;
        this.advice = advice;
        this.config = config;
        this.apis = apis;
        this.deps = deps;
    }

    /** Returns a copy for one connection, with another throttle. */
    ConnectionServices with(RequestThrottle throttle) {
        return new ConnectionServices(config, apis, deps.with(throttle), lines, advice);
    }

    ListenerConfig config() {
        return config;
    }

    ApiRegistry apis() {
        return apis;
    }

    ListenerDependencies deps() {
        return deps;
    }

    /**
     * Returns how long a new connection must wait, in milliseconds, or {@link ConnectionAdmission#REFUSED}. Call {@link #closed}
     * when an admitted connection ends.
     */
    long admit(Channel connection, InetSocketAddress remote) {
        if (deps.descriptors().isTouchedBy(connection)) {
            return refuse(remote, deps.descriptors().reason());
        }
        String ip = remote.getAddress().getHostAddress();
        ConnectionLimits rules = deps.admission().rules(config.connections());
        Optional<String> refusal = deps.counts().open(config.name(), ip, rules);
        if (refusal.isPresent()) {
            return refuse(remote, refusal.get());
        }
        long waitMs = deps.admission().waitMs(remote);
        if (waitMs == ConnectionAdmission.REFUSED) {
            deps.counts().close(config.name(), ip);
            return refuse(remote, "connections come faster than max.connection.creation.rate or a quota allows");
        }
        deps.metrics().connectionOpened();
        if (waitMs > 0) {
            deps.metrics().throttled(AddressQuotas.CONNECTION_CREATION_RATE, waitMs);
        }
        return waitMs;
    }

    /** Counts a connection until its PROXY header names the client. Call {@link #unreserve} later if this returns true. */
    boolean reserve(Channel connection, InetSocketAddress proxy) {
        ConnectionLimits rules = deps.admission().rules(config.connections());
        Optional<String> refusal = deps.descriptors().isTouchedBy(connection)
                ? Optional.of(deps.descriptors().reason())
                : deps.counts().reserve(config.name(), rules);
        refusal.ifPresent(reason -> refuse(proxy, reason));
        return refusal.isEmpty();
    }

    void unreserve() {
        deps.counts().unreserve(config.name());
    }

    private long refuse(InetSocketAddress remote, String reason) {
        deps.metrics().connectionRefused();
        if (mayLog()) {
            LOG.warn(
                    "connection refused: listener={} remote={} connections={} reason={}",
                    config.name(),
                    remote,
                    deps.counts().total(),
                    reason);
        }
        return ConnectionAdmission.REFUSED;
    }

    void closed(InetSocketAddress remote) {
        deps.counts().close(config.name(), remote.getAddress().getHostAddress());
        deps.metrics().connectionClosed();
    }

    /** Counts and logs a connection that is closed because of its client's behaviour. */
    void broken(ConnectionState connection, String reason) {
        deps.metrics().connectionBroken();
        if (mayLog()) {
            LOG.warn(
                    "connection closed: listener={} connection={} remote={} reason={}",
                    config.name(),
                    connection.id(),
                    connection.remote(),
                    reason);
        }
    }

    /** Counts and logs a connection that is closed before it is served, or while it is relayed. */
    void broken(InetSocketAddress remote, String reason) {
        deps.metrics().connectionBroken();
        if (mayLog()) {
            LOG.warn("connection closed: listener={} remote={} reason={}", config.name(), remote, reason);
        }
    }

    void relayFailed(InetSocketAddress remote, int nodeId, String reason) {
        deps.metrics().relayFailed();
        if (mayLog()) {
            LOG.warn(
                    "cannot relay: listener={} remote={} node={} reason={}. Check that the node runs, is not overloaded,"
                            + " and that its cluster port is reachable",
                    config.name(),
                    remote,
                    nodeId,
                    reason);
        }
    }

    /** Logs that a client of a shared address has reached a wrong node, with the remedy. */
    void advise(InetSocketAddress remote, String reason) {
        if (advice.allows(SteadyClock.nowMs())) {
            LOG.warn("client reached a wrong node: listener={} remote={} reason={}", config.name(), remote, reason);
        }
    }

    /** Logs a request that a handler rejected or failed on. Unexpected failures include their stack trace. */
    void failed(InFlightRequest request, Throwable failure) {
        deps.metrics().requestFailed(request.head().api());
        if (!mayLog()) {
            return;
        }
        String identity = "listener=" + config.name() + " connection="
                + request.context().connectionId() + " apiKey=" + request.head().api() + " apiVersion="
                + request.head().version() + " correlationId="
                + request.head().correlationId() + " clientId=" + request.head().clientId();
        if (ErrorResponses.isExpected(failure)) {
            LOG.warn("request refused: {} reason={}", identity, failure.toString());
        } else {
            LOG.error("request failed: {} reason={}", identity, failure.toString(), failure);
        }
    }

    /** Counts and logs a connection that is closed because of a bug in the listener. */
    void crashed(InetSocketAddress remote, Throwable failure) {
        deps.metrics().connectionBroken();
        if (!mayLog()) {
            return;
        }
        LOG.error(
                "connection closed after an unexpected failure: listener={} remote={}", config.name(), remote, failure);
    }

    private boolean mayLog() {
        if (!lines.allows(SteadyClock.nowMs())) {
            return false;
        }
        long suppressed = lines.takeSuppressed();
        if (suppressed > 0) {
            LOG.warn("{} more lines about connections and requests were left out", suppressed);
        }
        return true;
    }

    /** Tells the APIs of the unanswered requests that their connection has closed. */
    void cancel(ResponseQueue<InFlightRequest> inFlight, long connectionId) {
        Set<ApiKeys> running = EnumSet.noneOf(ApiKeys.class);
        inFlight.forEach(request -> {
            if (!request.isAnswered()) {
                running.add(request.head().api());
            }
        });
        running.forEach(api -> apis().cancel(api, connectionId));
    }
}
