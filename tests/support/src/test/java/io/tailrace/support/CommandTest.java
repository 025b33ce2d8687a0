// SPDX-License-Identifier: Apache-2.0
package io.tailrace.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/** A fixture that hid a failure would let every test that uses it pass. */
final class CommandTest {

    @Test
    void reportsTheExitCodeAndBothStreams() throws Exception {
        Command.Result result = Command.of("sh", "-c", "cat; echo $WORD; echo 100% >&2; exit 3")
                .env("WORD", "out")
                .run();

        assertThat(result).isEqualTo(new Command.Result(3, "out\n100%\n"));
        assertThatThrownBy(result::assertSuccess)
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("100%");
    }

    @Test
    void failsOnTimeout() {
        Command sleep = Command.of("sleep", "600").timeout(Duration.ofMillis(10));

        assertThatThrownBy(sleep::run).isInstanceOf(AssertionError.class).hasMessageContaining("sleep 600 timed out");
    }
}
