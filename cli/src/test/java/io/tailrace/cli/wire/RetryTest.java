// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class RetryTest {

    private final AtomicInteger attempts = new AtomicInteger();

    @ParameterizedTest
    @EnumSource(names = {"NOT_COORDINATOR", "COORDINATOR_LOAD_IN_PROGRESS", "COORDINATOR_NOT_AVAILABLE"})
    void repeatsWorkWhileACoordinatorMoves(Errors error) {
        assertThat(Retry.atCoordinators(() -> failTwice(error))).isEqualTo(3);
    }

    @ParameterizedTest
    @EnumSource(names = {"GROUP_AUTHORIZATION_FAILED", "LEADER_NOT_AVAILABLE"})
    void doesNotRepeatWorkAfterOtherErrors(Errors error) {
        assertThatThrownBy(() -> Retry.atCoordinators(() -> failTwice(error))).hasMessageContaining(error.message());
        assertThat(attempts).hasValue(1);
    }

    private int failTwice(Errors error) {
        if (attempts.incrementAndGet() <= 2) {
            throw CommandException.refused("group billing", error.code(), null);
        }
        return attempts.get();
    }
}
