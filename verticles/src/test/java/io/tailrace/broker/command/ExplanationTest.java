// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import java.nio.file.AccessDeniedException;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

class ExplanationTest {

    @Test
    void omitsTheTypeOfAFailureThatIsOnlyAMessage() {
        Throwable cause = Future.failedFuture("Node 2 cannot join the cluster").cause();
        assertThat(Explanation.of(new ExecutionException(cause))).isEqualTo("Node 2 cannot join the cluster");
    }

    @Test
    void namesTheTypeIfTheMessageNeedsIt() {
        assertThat(Explanation.of(new ExecutionException(new AccessDeniedException("data"))))
                .isEqualTo("AccessDeniedException: data");
    }
}
