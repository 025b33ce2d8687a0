// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.reactor;

import io.tailrace.client.ClientOptions;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import org.jspecify.annotations.Nullable;

/**
 * The Vert.x instance for applications that have none. It starts with the first client, and its daemon threads do not
 * keep the JVM alive.
 */
final class SharedVertx {

    private static @Nullable Vertx vertx;

    private SharedVertx() {}

    static TailraceClient client(ClientOptions options) {
        return TailraceClient.create(vertx(), options);
    }

    private static synchronized Vertx vertx() {
        if (vertx == null) {
            try {
                vertx = Vertx.vertx(new VertxOptions().setUseDaemonThread(true));
            } catch (LinkageError mismatch) {
                throw new IllegalStateException(
                        "Vert.x cannot start with this application's libraries: " + mismatch
                                + ". Vert.x 5 needs Netty 4.2. With Netty 4.1, as in Spring Boot 3, add the dependency io.vertx:vertx-core:4.5.27",
                        mismatch);
            }
        }
        return vertx;
    }
}
