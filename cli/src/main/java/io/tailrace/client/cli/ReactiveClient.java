// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.cli;

import io.smallrye.mutiny.infrastructure.Infrastructure;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.ClientSecurity;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.logging.LogManager;

/** The reactive client of a command. It is closed on Ctrl-C too, so that its groups do not wait for its members. */
final class ReactiveClient implements AutoCloseable {

    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final Vertx vertx;
    private final TailraceClient client;
    private final Thread onExit;

    private ReactiveClient(Vertx vertx, TailraceClient client) {
        this.vertx = vertx;
        this.client = client;
        this.onExit = new Thread(() -> client.close().await().atMost(PATIENCE), "leave groups");
    }

    static ReactiveClient connect(Server server) {
        LogManager.getLogManager().reset(); // where Vert.x and Netty would write without a logger
        Infrastructure.setDroppedExceptionHandler(late -> {}); // of work that ends when the client is closed
        Vertx vertx = Vertx.vertx();
        TailraceClient client = TailraceClient.create(
                vertx,
                ClientOptions.of(server.addresses())
                        .withClientId("tailrace-cli")
                        .withDeliveryTimeout(PATIENCE)
                        .withSecurity(ClientSecurity.of(server.properties())));
        ReactiveClient connected = new ReactiveClient(vertx, client);
        Runtime.getRuntime().addShutdownHook(connected.onExit);
        return connected;
    }

    TailraceClient client() {
        return client;
    }

    @Override
    public void close() {
        try {
            Runtime.getRuntime().removeShutdownHook(onExit);
        } catch (IllegalStateException exiting) {
            // The hook closes it, and the process ends after that. What fails meanwhile is not to be reported.
            while (true) {
                LockSupport.park();
            }
        }
        client.close().await().atMost(PATIENCE);
        vertx.close().await();
    }
}
