// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class MarkerGateTest {

    private final Vertx vertx = Vertx.vertx();
    private final MarkerGate gate = new MarkerGate(vertx);

    @AfterEach
    void stop() {
        vertx.close().await();
    }

    @Test
    void aHoldWaitsForMarkersUnderWay() {
        Promise<String> begun = Promise.promise();
        gate.pass(Set.of(), begun::future);

        Future<?> quiet = gate.hold(1, false);

        assertThat(quiet.succeeded()).isFalse();
        begun.complete("written");
        assertThat(quiet.isComplete()).isTrue();
    }

    @Test
    @Tag("slow")
    void aHoldThatIsNeverReleasedEndsByItselfAndDoesNotCount() {
        gate.hold(1, false).await();

        Future<Boolean> wasStillHeld = gate.pass(Set.of(), () -> Future.succeededFuture(gate.release(1)));

        assertThat(wasStillHeld.await()).isFalse();
    }
}
