// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.kafkatools;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How brokers are found on Windows. */
class RunningBrokersTest {

    @TempDir
    private Path marks;

    @Test
    void aBrokerIsFoundByItsInstallation() throws IOException {
        Path home = Path.of("my apps", "tailrace 1");
        RunningBrokers.announce(marks, home);
        assertThat(RunningBrokers.announced(marks, home)).containsExactly(ProcessHandle.current());
        assertThat(RunningBrokers.announced(marks, Path.of("another"))).isEmpty();
    }

    @Test
    void aProcessWithTheNumberOfAnEarlierBrokerIsNone() throws IOException {
        Path home = Path.of("tailrace");
        RunningBrokers.announce(marks, home);
        Path mark = marks.resolve("tailrace-broker-" + ProcessHandle.current().pid());
        Files.writeString(mark, "2001-01-01T00:00:00Z " + home);
        assertThat(RunningBrokers.announced(marks, home)).isEmpty();
    }
}
