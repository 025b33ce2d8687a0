// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.tailrace.client.internal.net.Api;
import io.tailrace.client.internal.net.Connections;
import io.tailrace.client.internal.runtime.VertxInternals;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.SocketAddress;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Sends single requests of Kafka's protocol, with the TLS and login settings of the options. It neither retries nor
 * looks up leaders. The broker's mirror uses it; applications use {@link TailraceClient}.
 *
 * <p>All calls must come from one Vert.x context.
 */
public final class KafkaRequests {
    private static final Connections.Use FETCH = new Connections.Use("fetch");

    private final Connections connections;

    public KafkaRequests(Vertx vertx, ClientOptions options) {
        this.connections = new Connections(
                vertx, VertxInternals.of(vertx), options, options.security().forConnections());
    }

    /**
     * Sends a request in the highest version that the broker supports, up to {@code newest}. Fetches use a separate
     * connection, because the broker may delay their responses.
     *
     * @return fails with Kafka's {@code UnsupportedVersionException} if that version cannot express the request
     */
    public <R extends ApiMessage> Future<R> ask(SocketAddress broker, ApiMessage request, int newest) {
        return connections
                .to(broker, Api.of(request) == Api.FETCH ? FETCH : Connections.ASK)
                .compose(connection -> connection.ask(request, newest));
    }

    /** Closes all connections. Requests in flight and later requests fail. */
    public Future<Void> close() {
        return connections.end(new IllegalStateException("the connections are closed"));
    }
}
