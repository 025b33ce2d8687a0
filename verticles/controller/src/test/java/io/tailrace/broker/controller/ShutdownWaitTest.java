// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import static io.tailrace.broker.controller.ShutdownWait.MAX_SECONDS_WITHOUT_CONTROLLER;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class ShutdownWaitTest {

    private boolean hasController = true;
    private boolean hasMajorityEnded;
    private final ShutdownWait wait = new ShutdownWait(
            1, 3_600_000, () -> hasController, () -> hasMajorityEnded, max -> List.of(new TopicPartition("orders", 7)));

    private void assertWaits(int seconds) {
        for (int i = 0; i < seconds; i++) {
            assertThat(wait.secondPassed()).isTrue();
        }
    }

    @Test
    void waitsWhileAControllerRespondsAndNamesThePartitions() {
        assertWaits(100);
        assertThat(wait.reason()).endsWith("too few replicas in sync: [orders-7]");
    }

    @Test
    void doesNotWaitForAnElectionThatCannotSucceed() {
        hasMajorityEnded = true;
        assertWaits(1);
        hasController = false;
        assertThat(wait.secondPassed()).isFalse();
    }

    @Test
    void outlastsAnElectionButNotTheLossOfAllControllers() {
        hasController = false;
        assertWaits(MAX_SECONDS_WITHOUT_CONTROLLER - 1);
        hasController = true;
        assertWaits(1);
        hasController = false;
        assertWaits(MAX_SECONDS_WITHOUT_CONTROLLER - 1);
        assertThat(wait.secondPassed()).isFalse();
    }
}
