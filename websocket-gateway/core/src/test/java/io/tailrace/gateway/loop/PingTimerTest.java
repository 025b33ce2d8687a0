// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class PingTimerTest {

    /** So long a round that its timer never ticks here; the test does. */
    private static final long ROUND_MS = PingTimer.TICKS * 3_600_000L;

    private final Vertx vertx = Vertx.vertx();
    private final PingTimer pingTimer = new PingTimer(vertx, 5_000, ROUND_MS);
    private final List<Connection> connections = new ArrayList<>();
    private int seen;

    private final class Connection implements KeepAliveConnection {
        private final CompletableFuture<Boolean> rechecked = new CompletableFuture<>();
        private int times;

        @Override
        public void recheck() {
            rechecked.complete(true);
        }

        @Override
        public void pingTimer(long nowMs) {
            times++;
            seen++;
        }

        @Override
        public void drain(long afterMs) {
            pingTimer.remove(this);
        }
    }

    @AfterEach
    void close() {
        vertx.close().toCompletionStage().toCompletableFuture().join();
    }

    private void connect(int count) {
        for (int i = 0; i < count; i++) {
            Connection connection = new Connection();
            connections.add(connection);
            pingTimer.add(connection);
        }
    }

    @Test
    void looksAfterEachConnectionOnceInARoundAndAfterFewAtATime() {
        connect(5_000);
        int most = 0;
        for (int tick = 0; tick < PingTimer.TICKS; tick++) {
            int before = seen;
            pingTimer.tick(0);
            most = Math.max(most, seen - before);
        }

        assertThat(connections)
                .allSatisfy(connection -> assertThat(connection.times).isEqualTo(1));
        assertThat(most).isLessThan(100); // twenty on average
    }

    @Test
    void rechecksIdleConnectionsWhenTheWatchedValueChanges() {
        Connection idle = new Connection();
        vertx.runOnContext(here -> {
            pingTimer.add(idle);
            pingTimer.watch(() -> "changed");
            for (int tick = 0; tick < 5; tick++) {
                pingTimer.tick(0);
            }
        });
        assertThat(idle.rechecked).succeedsWithin(Duration.ofMinutes(1));
    }

    @Test
    void ticksOnlyWhileItHasListeners() {
        assertThat(pingTimer.isRunning()).isFalse();
        connect(3);
        assertThat(pingTimer.isRunning()).isTrue();
        pingTimer.remove(connections.get(1));
        pingTimer.remove(connections.get(1));
        assertThat(pingTimer.size()).isEqualTo(2);
        assertThat(pingTimer.isRunning()).isTrue();
        pingTimer.drain(2_000);
        assertThat(pingTimer.size()).isZero();
        assertThat(pingTimer.isRunning()).isFalse();
        connect(1);
        assertThat(pingTimer.isRunning()).isTrue();
    }

    @Test
    void isFullWithAsManyAsItMayHave() {
        connect(4_999);
        assertThat(pingTimer.isFull()).isFalse();
        connect(1);
        assertThat(pingTimer.isFull()).isTrue();
        pingTimer.remove(connections.get(0));
        assertThat(pingTimer.isFull()).isFalse();
    }
}
