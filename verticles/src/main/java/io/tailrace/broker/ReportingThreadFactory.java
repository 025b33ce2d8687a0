// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.vertx.core.Handler;
import io.vertx.core.impl.VertxThread;
import io.vertx.core.impl.future.FutureBase;
import io.vertx.core.spi.VertxThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * Creates threads that report the exceptions of their futures' callbacks. If a future has no context, as one from {@code
 * Promise.promise()}, Vert.x discards such an exception unless the current thread has registered a handler.
 */
record ReportingThreadFactory(Handler<Throwable> handler) implements VertxThreadFactory {

    @Override
    public VertxThread newVertxThread(Runnable target, String name, boolean isWorker, long maxTime, TimeUnit unit) {
        return new VertxThread(() -> run(target), name, isWorker, maxTime, unit);
    }

    private void run(Runnable target) {
        FutureBase.exceptionHandler(Thread.currentThread(), handler);
        try {
            target.run();
        } finally {
            FutureBase.exceptionHandler(Thread.currentThread(), null);
        }
    }
}
