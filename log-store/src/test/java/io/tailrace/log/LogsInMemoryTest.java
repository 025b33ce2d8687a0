// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class LogsInMemoryTest {

    private static final long IDLE_MS = LogsInMemory.IDLE_MS;

    private final Map<String, Long> usedAtMs = new HashMap<>();
    private final Set<String> busy = new HashSet<>();
    private final List<String> asked = new ArrayList<>();
    private final LogsInMemory<String> logs = new LogsInMemory<>(3, usedAtMs::get);

    @Test
    void anIdleLogLeavesTheMemory() {
        load("a", 0);
        load("b", 10);

        assertThat(look(IDLE_MS - 1)).isEmpty();
        assertThat(look(IDLE_MS)).containsExactly("a");
        assertThat(look(IDLE_MS + 10)).containsExactly("b");
        assertThat(logs.size()).isZero();
    }

    @Test
    void logsGiveWayWhileTheLimitIsLower() {
        load("a", 0);
        load("b", 1);
        load("c", 2);

        logs.limitTo(1);
        assertThat(look(3)).containsExactly("a", "b");

        logs.limitTo(100);
        assertThat(logs.limit(0)).isEqualTo(3);
    }

    @Test
    void eachUseCountsAnew() {
        load("a", 0);
        usedAtMs.put("a", 100L);

        assertThat(look(IDLE_MS)).isEmpty();
        assertThat(look(IDLE_MS + 99)).isEmpty();
        assertThat(look(IDLE_MS + 100)).containsExactly("a");
    }

    @Test
    void ofTooManyThoseStayThatWereUsedLast() {
        load("a", 0);
        load("b", 1);
        load("c", 2);
        assertThat(look(3)).isEmpty();
        usedAtMs.put("a", 4L);
        load("d", 5);
        load("e", 6);

        assertThat(look(7)).containsExactly("b", "c");
        assertThat(logs.size()).isEqualTo(3);
    }

    @Test
    void thereIsLessRoomTheMoreLogsThereAre() {
        LogsInMemory<String> some = new LogsInMemory<>(1_000, usedAtMs::get);

        assertThat(List.of(some.limit(0), some.limit(600), some.limit(1_500), some.limit(100_000)))
                .containsExactly(1_000, 700, 250, 250);
    }

    @Test
    void othersHaveToLeaveBeforeMuchMoreIsLoadedThanThereIsRoomFor() {
        for (String log : List.of("a", "b", "c", "d", "e", "f")) {
            load(log, 0);
        }
        assertThat(logs.isCrowded(0)).isFalse();
        load("g", 0);
        assertThat(logs.isCrowded(0)).isTrue();

        LogsInMemory<Integer> many = new LogsInMemory<>(10_000, log -> 0);
        for (int i = 0; i < 12_000; i++) {
            many.add(i, 0);
        }
        assertThat(many.isCrowded(0)).isFalse();
        many.add(12_000, 0);
        assertThat(many.isCrowded(0)).isTrue();
    }

    @Test
    void aLogThatCannotGoIsAskedAgainLater() {
        for (String log : List.of("a", "b", "c", "d")) {
            load(log, 0);
        }
        busy.add("a");

        assertThat(look(1)).containsExactly("b");
        assertThat(look(2)).isEmpty();

        busy.addAll(List.of("c", "d", "e"));
        load("e", 3);
        assertThat(look(4)).as("all are busy, and each is asked once").isEmpty();
        assertThat(asked).hasSize(2 + 4);
    }

    @Test
    void aLookAtManyThatStayAsksNone() {
        LogsInMemory<Integer> many = new LogsInMemory<>(100_000, log -> {
            throw new AssertionError("asked for the last use of " + log);
        });
        for (int i = 0; i < 100_000; i++) {
            many.add(i, i);
        }

        many.sweep(100_000, 0, log -> true);

        assertThat(many.size()).isEqualTo(100_000);
    }

    private void load(String log, long nowMs) {
        usedAtMs.put(log, nowMs);
        logs.add(log, nowMs);
    }

    private List<String> look(long nowMs) {
        List<String> left = new ArrayList<>();
        logs.sweep(nowMs, 0, log -> {
            asked.add(log);
            return !busy.contains(log) && left.add(log);
        });
        return left;
    }
}
