// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import static io.tailrace.client.OnFailure.deadLetter;
import static io.tailrace.client.OnFailure.retry;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class OnFailureTest {

    private static final Duration PAUSE = Duration.ofMillis(100);

    @Test
    void stepsFollowOneAnotherAndPausesDouble() {
        OnFailure rule = retry(2, PAUSE).then(retry(1, PAUSE)).then(deadLetter("dead"));
        assertThat(rule.after(1, true)).isEqualTo(new OnFailure.Retry(1, PAUSE));
        assertThat(rule.after(2, true)).isEqualTo(new OnFailure.Retry(1, PAUSE.multipliedBy(2)));
        assertThat(rule.after(3, true)).isEqualTo(new OnFailure.Retry(1, PAUSE));
        assertThat(rule.after(4, true)).isEqualTo(new OnFailure.DeadLetter("dead"));
    }

    @Test
    void thePauseStaysAtItsMaximum() {
        assertThat(OnFailure.retryForever(PAUSE, Duration.ofSeconds(1)).after(1_000, true))
                .isEqualTo(new OnFailure.Retry(1, Duration.ofSeconds(1)));
    }

    @Test
    void anOutageUsesUpNoRetriesOfAnotherRule() {
        OnFailure rule =
                retry(1, PAUSE).then(deadLetter("dead")).when(IOException.class, OnFailure.retryForever(PAUSE, PAUSE));
        OnFailure.History history = new OnFailure.History();
        for (int i = 0; i < 5; i++) {
            assertThat(history.add(rule, new ConnectException())).isEqualTo(new OnFailure.Retry(1, PAUSE));
        }
        assertThat(history.add(rule, new ArithmeticException())).isEqualTo(new OnFailure.Retry(1, PAUSE));
        assertThat(history.add(rule, new ArithmeticException())).isEqualTo(new OnFailure.DeadLetter("dead"));
    }

    @Test
    void doesNotRetryAPermanentFailure() {
        assertThat(retry(2, PAUSE).then(deadLetter("dead")).after(1, false))
                .isEqualTo(new OnFailure.DeadLetter("dead"));
        assertThat(retry(2, PAUSE).after(1, false)).isEqualTo(new OnFailure.Stop());
    }
}
