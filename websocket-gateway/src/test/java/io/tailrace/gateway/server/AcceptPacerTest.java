// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class AcceptPacerTest {

    @Test
    void acceptsAgainWhenTheEventLoopsHaveReachedHalfOfTheConnections() {
        EmbeddedChannel listening = new EmbeddedChannel(new AcceptPacer(AcceptPacer.MAX_PENDING));
        List<EmbeddedChannel> accepted = new ArrayList<>();
        for (int i = 0; i < AcceptPacer.MAX_PENDING; i++) {
            assertThat(listening.config().isAutoRead()).isTrue();
            accepted.add(new EmbeddedChannel());
            listening.writeInbound(accepted.getLast());
        }
        for (EmbeddedChannel connection : accepted.subList(0, AcceptPacer.MAX_PENDING / 2)) {
            assertThat(listening.config().isAutoRead()).isFalse();
            connection.runPendingTasks();
            listening.runPendingTasks();
        }
        assertThat(listening.config().isAutoRead()).isTrue();
    }
}
