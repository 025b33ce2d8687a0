// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class ReportingThreadFactoryTest {

    @Test
    void reportsWhatTheCallbackOfAFutureWithoutAContextThrows() throws InterruptedException {
        List<Throwable> reported = new ArrayList<>();
        IllegalStateException bug = new IllegalStateException("a bug");
        Promise<Void> promise = Promise.promise();
        promise.future().onSuccess(done -> {
            throw bug;
        });
        Thread thread = new ReportingThreadFactory(reported::add)
                .newVertxThread(promise::complete, "loop", false, 1, TimeUnit.MINUTES);

        thread.start();
        thread.join();

        assertThat(reported).containsExactly(bug);
    }
}
