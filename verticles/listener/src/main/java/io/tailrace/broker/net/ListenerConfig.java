// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.tailrace.broker.tls.TlsContext;
import io.vertx.core.net.JksOptions;
import io.vertx.core.net.NetServerOptions;
import java.util.Optional;

/**
 * One entry of {@code listeners}.
 *
 * @param name listener name, as handlers see it in the request context
 * @param host address to bind; {@code "0.0.0.0"} for all
 * @param port 0 picks a free one
 * @param loops the number of event loops that serve connections; at least 1
 * @param backlog the length of the kernel's accept queue
 * @param drainMs how long a closing listener keeps serving requests
 * @param tls empty for a plaintext listener
 */
public record ListenerConfig(
        String name,
        String host,
        int port,
        int loops,
        int backlog,
        long drainMs,
        ConnectionLimits connections,
        RequestLimits requests,
        Optional<TlsContext> tls) {

    private static final int DEFAULT_BACKLOG = 1024;
    private static final long DEFAULT_DRAIN_MS = 5_000;

    /** Returns a plaintext listener with the default limits and one event loop for each processor. */
    public static ListenerConfig plaintext(String host, int port) {
        return new ListenerConfig(
                "PLAINTEXT",
                host,
                port,
                Runtime.getRuntime().availableProcessors(),
                DEFAULT_BACKLOG,
                DEFAULT_DRAIN_MS,
                ConnectionLimits.defaults(),
                RequestLimits.defaults(),
                Optional.empty());
    }

    /** Returns a copy with other connection limits. */
    public ListenerConfig with(ConnectionLimits other) {
        return new ListenerConfig(name, host, port, loops, backlog, drainMs, other, requests, tls);
    }

    /** Returns a copy with other request limits. */
    public ListenerConfig with(RequestLimits other) {
        return new ListenerConfig(name, host, port, loops, backlog, drainMs, connections, other, tls);
    }

    /** Returns a copy with other TLS settings. */
    public ListenerConfig with(Optional<TlsContext> other) {
        return new ListenerConfig(name, host, port, loops, backlog, drainMs, connections, requests, other);
    }

    /** Returns the socket settings for Vert.x. */
    NetServerOptions toNetServerOptions() {
        NetServerOptions options = new NetServerOptions()
                .setHost(host)
                .setTcpNoDelay(true)
                .setTcpKeepAlive(true)
                .setReuseAddress(true)
                .setAcceptBacklog(backlog);
        // Vert.x insists on a key store, although the context has the keys.
        tls.ifPresent(it ->
                options.setSsl(true).setSslEngineOptions(it.toEngineOptions()).setKeyCertOptions(new JksOptions()));
        return options;
    }
}
