// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.protocol.health.ClusterEvent;
import io.tailrace.protocol.health.EventHistory;
import io.tailrace.protocol.health.Severity;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.event.Level;

class EventLogTest {

    private final Vertx vertx = Vertx.vertx();

    @TempDir
    Path dir;

    @AfterEach
    void close() {
        vertx.close().await();
    }

    @Test
    void theNewestEventsSurviveARestartInABoundedFile() throws IOException {
        EventLog log = open();
        int count = 3 * EventHistory.MAX_EVENTS;
        for (int i = 1; i <= count; i++) {
            log.add(event(i), Level.TRACE);
            if (i % 500 == 0) {
                log.drained().await();
            }
        }
        assertThat(times(open()))
                .isEqualTo(LongStream.rangeClosed(count - EventHistory.MAX_EVENTS + 1, count)
                        .boxed()
                        .toList());
        assertThat(Files.readAllLines(dir.resolve(EventFile.NAME)).size())
                .isLessThanOrEqualTo(2 * EventHistory.MAX_EVENTS + 1);
    }

    @Test
    void damagedAndTornLinesOfTheFirstFormatAreSkipped() throws IOException {
        String line = "\t1\t4\t4\tnode-active\tinfo\t3\t\tnode 3 is active";
        Files.writeString(
                dir.resolve(EventFile.NAME), "tailrace events 1\n1" + line + "\n\0\0\n2" + line + "\n3" + line);
        EventLog log = open();
        log.add(event(4), Level.TRACE);
        log.drained().await();
        assertThat(times(open())).containsExactly(1L, 2L, 4L);
    }

    @Test
    void eventsThatCouldNotBeStoredAreStoredWithTheNextOne() throws IOException {
        Files.delete(dir);
        EventLog log = open();
        log.add(event(1), Level.TRACE);
        log.drained().await();
        Files.createDirectory(dir);
        log.add(event(2), Level.TRACE);
        log.drained().await();
        assertThat(times(open())).containsExactly(1L, 2L);
    }

    private EventLog open() {
        EventLog log = new EventLog(vertx.getOrCreateContext(), dir);
        log.load().await();
        return log;
    }

    private static List<Long> times(EventLog log) {
        return log.newest(Integer.MAX_VALUE).stream().map(ClusterEvent::timeMs).toList();
    }

    private static ClusterEvent event(long timeMs) {
        return new ClusterEvent(
                timeMs,
                1,
                new ClusterEvent.Origin(timeMs, timeMs),
                "node-active",
                Severity.INFO,
                3,
                "",
                "node 3 is active");
    }
}
