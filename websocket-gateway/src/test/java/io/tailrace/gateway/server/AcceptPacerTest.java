// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Each embedded channel has its own event loop, so one that is accepted again stands for another connection of that loop. */
final class AcceptPacerTest {
    private static final int LIMIT = AcceptPacer.MAX_PENDING_WITH_TLS;

    private final EmbeddedChannel listening = new EmbeddedChannel(new AcceptPacer(LIMIT));

    @Test
    void acceptsAgainWhenTheEventLoopHasReachedHalfOfItsConnections() {
        EmbeddedChannel loop = new EmbeddedChannel();
        List<Boolean> accepts = new ArrayList<>();
        for (int i = 0; i < LIMIT; i++) {
            accept(loop, 1);
            Runnable note = () -> accepts.add(listening.config().isAutoRead());
            var unused = loop.eventLoop().schedule(() -> listening.eventLoop().execute(note), 0, TimeUnit.NANOSECONDS);
        }
        loop.runPendingTasks();
        listening.runPendingTasks();

        assertThat(accepts.indexOf(true) + 1).isEqualTo(LIMIT / 2);
    }

    @Test
    void eachEventLoopHasItsOwnLimit() {
        List<EmbeddedChannel> loops =
                Stream.generate(EmbeddedChannel::new).limit(64).toList();
        loops.forEach(loop -> accept(loop, LIMIT - 1));
        accept(loops.getLast(), 1);

        for (EmbeddedChannel loop : loops) {
            assertThat(listening.config().isAutoRead()).isFalse();
            loop.runPendingTasks();
            listening.runPendingTasks();
        }
        assertThat(listening.config().isAutoRead()).isTrue();
    }

    private void accept(EmbeddedChannel loop, int count) {
        for (int i = 0; i < count; i++) {
            assertThat(listening.config().isAutoRead()).isTrue();
            listening.writeInbound(loop);
        }
    }
}
