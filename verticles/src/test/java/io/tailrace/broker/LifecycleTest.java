// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class LifecycleTest {

    private static final Future<?> DONE = Future.succeededFuture();

    private final Lifecycle lifecycle = new Lifecycle();
    private final List<String> events = new ArrayList<>();

    @Test
    void stopsInReverseOrderAlthoughAStopFails() {
        lifecycle.start(List.of(component("a", DONE, DONE), component("b", DONE, Future.failedFuture("stuck"))));

        assertThat(lifecycle.stop().succeeded()).isTrue();
        assertThat(events).containsExactly("start a", "start b", "stop b", "stop a");
    }

    @Test
    void stopsAComponentThatFailedToStartAndSkipsLaterOnes() {
        Future<?> started = lifecycle.start(
                List.of(component("a", Future.failedFuture("port in use"), DONE), component("b", DONE, DONE)));
        lifecycle.stop();

        assertThat(started.cause()).hasMessage("port in use");
        assertThat(events).containsExactly("start a", "stop a");
    }

    @Test
    void startsNothingAfterTheStop() {
        Promise<Void> slow = Promise.promise();
        Future<?> started = lifecycle.start(List.of(component("a", slow.future(), DONE), component("b", DONE, DONE)));
        lifecycle.stop();
        slow.complete();

        assertThat(started.failed()).isTrue();
        assertThat(events).containsExactly("start a", "stop a");
    }

    @Test
    void stopsAVerticleThatWasStillStarting() {
        Vertx vertx = Vertx.vertx();
        try {
            Promise<Void> slow = Promise.promise();
            Deployable verticle = new VerticleBase() {
                @Override
                public Future<?> start() {
                    return slow.future();
                }

                @Override
                public Future<?> stop() {
                    return record("stop b", DONE);
                }
            };
            lifecycle.start(List.of(
                    component("a", DONE, DONE),
                    Component.verticle("b", vertx, () -> verticle, new DeploymentOptions())));

            Future<Void> stopped = lifecycle.stop();
            slow.complete();
            stopped.await();

            assertThat(events).containsExactly("start a", "stop b", "stop a");
        } finally {
            vertx.close().await();
        }
    }

    @Test
    void stopsAnUninterruptibleComponentWhoseStartHasThrown() {
        Component broken =
                new Component("a", () -> Optional.<Future<?>>empty().orElseThrow(), () -> record("stop a", DONE));

        assertThat(lifecycle.start(List.of(broken.uninterruptible())).failed()).isTrue();
        assertThat(lifecycle.stop().succeeded()).isTrue();
        assertThat(events).containsExactly("stop a");
    }

    private Component component(String name, Future<?> start, Future<?> stop) {
        return new Component(name, () -> record("start " + name, start), () -> record("stop " + name, stop));
    }

    private Future<?> record(String event, Future<?> result) {
        events.add(event);
        return result;
    }
}
