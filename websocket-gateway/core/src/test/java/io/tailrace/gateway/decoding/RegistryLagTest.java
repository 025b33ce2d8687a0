// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.decoding;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.schemas.registry.SchemaLookup;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class RegistryLagTest {

    private final Vertx vertx = Vertx.vertx();
    private final AtomicInteger catchUps = new AtomicInteger();

    /** A registry that only counts catch-ups. */
    private final RegistryLag lag = new RegistryLag((SchemaLookup) Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {SchemaLookup.class}, (proxy, method, arguments) -> {
                catchUps.incrementAndGet();
                return CompletableFuture.completedFuture(null);
            }));

    @AfterEach
    void close() {
        vertx.close().await();
    }

    @Test
    void anUnknownIdDoesNotHideANewSchema() {
        meet(99);
        int before = catchUps.get();
        meet(7);

        assertThat(catchUps.get()).isGreaterThan(before);
    }

    @Test
    void binaryRecordsOfAnotherKindCauseFewCatchUps() {
        for (int id = 1; id <= 1_000; id++) {
            meet(id);
        }

        assertThat(catchUps.get()).isBetween(RegistryLag.MAX_IDS, 100);
    }

    private void meet(int id) {
        Promise<Boolean> confirmed = Promise.promise();
        vertx.runOnContext(here -> RegistryLag.retrying(
                        () -> Future.succeededFuture().map(any -> lag.confirmUnknown("orders-value", id, () -> false)))
                .onComplete(confirmed));
        assertThat(confirmed.future().await()).isTrue();
    }
}
