// SPDX-License-Identifier: Apache-2.0
package io.tailrace.support;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class FailureLogTest {

    @Test
    void printsOnlyTheLatestMessagesAndEachOnce() {
        ByteArrayOutputStream console = new ByteArrayOutputStream();
        FailureLog log = new FailureLog(new PrintStream(console, true, UTF_8));
        log.listen();
        log.listen();
        for (int i = 0; i < 100; i++) {
            LoggerFactory.getLogger(FailureLogTest.class).warn("message {}.", i);
        }

        log.print("FirstTest.fails");
        log.print("SecondTest.fails");

        assertThat(console.toString(UTF_8))
                .startsWith("FirstTest.fails failed.")
                .containsOnlyOnce("message 99.")
                .doesNotContain("message 59.");
    }
}
