// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import static io.tailrace.support.Eventually.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.memory.MemoryPlan;
import io.tailrace.cluster.memory.MemoryUse;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Clients that connect and say nothing, as pools and agents of monitoring do by the thousand. */
final class IdleConnectionsTest {

    private static final int COUNT = 2_000;

    /** The memory of the client's end, in the same process here. */
    private static final long CLIENT_BYTES = 1_500;

    @Test
    void aNodeOfTheUsualHeapTakesTenThousand() {
        assertThat(new MemoryPlan(160L << 20)
                                .account(MemoryUse.KAFKA_CONNECTIONS)
                                .limitBytes()
                        / ConnectionLimits.HEAP_BYTES)
                .isGreaterThan(10_000);
    }

    @Test
    @Tag("slow")
    void anIdleConnectionTakesNoMoreHeapThanIsCountedForIt() throws IOException {
        List<SocketChannel> clients = new ArrayList<>();
        ListenerFixture broker = ListenerFixture.start();
        try {
            connect(broker, clients, 100); // class loading
            long before = usedHeap();
            connect(broker, clients, COUNT);
            long each = (usedHeap() - before) / COUNT;
            assertThat(each).isLessThan(ConnectionLimits.HEAP_BYTES + CLIENT_BYTES);
        } finally {
            for (SocketChannel client : clients) {
                client.close();
            }
            broker.close();
        }
    }

    private static void connect(ListenerFixture broker, List<SocketChannel> clients, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            clients.add(SocketChannel.open(new InetSocketAddress("127.0.0.1", broker.port())));
        }
        await().until(() -> broker.counts.total() == clients.size());
    }

    private static long usedHeap() {
        System.gc();
        System.gc();
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }
}
