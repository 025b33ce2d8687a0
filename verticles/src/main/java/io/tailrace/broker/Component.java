// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A part of a node that {@link Lifecycle} starts and stops.
 *
 * @param stop also called if the start has failed or has not finished
 */
record Component(String name, Supplier<Future<?>> start, Supplier<Future<?>> stop) {

    /** Returns a component that ends with Vert.x, or has nothing to stop. */
    static Component starting(String name, Supplier<Future<?>> start) {
        return new Component(name, start, Future::succeededFuture);
    }

    /** Returns a component of one verticle, which is created at the start. */
    static Component verticle(String name, Vertx vertx, Supplier<Deployable> verticle, DeploymentOptions options) {
        return verticles(name, vertx, deployed -> vertx.deployVerticle(verticle.get(), options)
                .onSuccess(deployed::accept));
    }

    /** @param deploy reports the id of each verticle that it has deployed. They stop in parallel */
    static Component verticles(String name, Vertx vertx, Function<Consumer<String>, Future<?>> deploy) {
        List<String> ids = new CopyOnWriteArrayList<>();
        return new Component(
                        name,
                        () -> deploy.apply(ids::add),
                        () -> Future.join(ids.stream().map(vertx::undeploy).toList()))
                .uninterruptible();
    }

    /**
     * Returns this component with a stop that waits for the end of its start, which therefore must not wait for other
     * nodes. Each deployment needs that: if Vert.x closes while a verticle starts, it never stops that verticle.
     */
    Component uninterruptible() {
        Promise<Void> settled = Promise.promise();
        return new Component(
                name,
                () -> Future.succeededFuture().compose(now -> start.get()).andThen(done -> settled.complete()),
                () -> settled.future().compose(now -> stop.get()));
    }

    /** Returns this component, or one that does nothing. */
    Component onlyIf(boolean isEnabled) {
        return isEnabled ? this : starting(name, Future::succeededFuture);
    }
}
