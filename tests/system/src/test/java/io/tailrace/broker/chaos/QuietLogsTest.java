// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.chaos.QuietLogs.Trouble;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class QuietLogsTest {

    private static final String STARTED = "2026-01-01T10:00:00.000Z INFO  EventLog   node 1 has started";
    private static final String MISSED = "2026-01-01T10:01:00.000Z WARN  Members    node 1 does not answer";

    private static List<Trouble> systematic(List<String> first, List<String> second) {
        return QuietLogs.systematic(
                Stream.concat(QuietLogs.troubleIn(1, first).stream(), QuietLogs.troubleIn(2, second).stream())
                        .toList(),
                2);
    }

    @Test
    void findsWarningsAndStackTracesAtAnyLevel() {
        assertThat(QuietLogs.troubleIn(1, List.of(STARTED, STARTED, "java.io.IOException", "\tat A.b(A.java)", MISSED)))
                .hasSize(2);
    }

    @Test
    void aWarningOfAllNodesIsSystematicUnlessOneHasStalled() {
        List<String> second = List.of(MISSED.replace("node 1", "node 3"));
        String fenced = "2026-01-01T10:01:05.000Z WARN  EventLog   node 2 is fenced, because it is silent";

        assertThat(systematic(List.of(MISSED), second)).hasSize(2);
        assertThat(systematic(List.of(STARTED), second)).isEmpty();
        assertThat(systematic(List.of(MISSED, fenced), second)).isEmpty();
    }
}
