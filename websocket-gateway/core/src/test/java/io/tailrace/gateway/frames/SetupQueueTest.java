// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.frames;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

final class SetupQueueTest {

    private static final int STEPS = SetupQueue.MAX_STEPS_PER_POLL;

    private final Queue<Runnable> afterPoll = new ArrayDeque<>();
    private final SetupQueue queue = new SetupQueue(afterPoll::add);
    private final List<String> done = new ArrayList<>();

    private void poll() {
        assertThat(afterPoll).hasSize(1);
        afterPoll.remove().run();
    }

    private void addHandshakes(int count) {
        for (int i = 0; i < count; i++) {
            String name = "handshake " + i;
            queue.handshake(() -> done.add(name));
        }
    }

    @Test
    void runsAFewStepsBetweenPollsAndFirstReadsBeforeHandshakes() {
        addHandshakes(3 * STEPS);
        queue.firstRead(() -> done.add("read"));
        assertThat(done).hasSize(STEPS);

        poll();
        assertThat(done).hasSize(2 * STEPS);
        assertThat(done.subList(STEPS, STEPS + 2)).containsExactly("read", "handshake " + STEPS);

        poll();
        poll();
        poll();
        assertThat(done).hasSize(3 * STEPS + 1);
        assertThat(afterPoll).isEmpty();
    }

    @Test
    void isFullUntilHandshakesHaveRun() {
        addHandshakes(STEPS + SetupQueue.MAX_WAITING_HANDSHAKES);
        assertThat(queue.isFull()).isTrue();
        poll();
        assertThat(queue.isFull()).isFalse();
    }

    @Test
    void aSocketReadsNothingUntilItsTurn() {
        addHandshakes(STEPS);
        EmbeddedChannel socket = new EmbeddedChannel(new FirstRead(queue));
        socket.writeInbound("hello", "sub");
        assertThat(socket.inboundMessages()).isEmpty();
        assertThat(socket.config().isAutoRead()).isFalse();

        poll();
        socket.writeInbound("ping");
        assertThat(socket.inboundMessages()).containsExactly("hello", "sub", "ping");
        assertThat(socket.config().isAutoRead()).isTrue();
    }

    @Test
    void aSocketThatClosesBeforeItsTurnDeliversItsBytesOnce() {
        addHandshakes(STEPS);
        EmbeddedChannel socket = new EmbeddedChannel(new FirstRead(queue));
        socket.writeInbound("hello");
        socket.close().syncUninterruptibly();
        poll();
        assertThat(socket.inboundMessages()).containsExactly("hello");
    }
}
