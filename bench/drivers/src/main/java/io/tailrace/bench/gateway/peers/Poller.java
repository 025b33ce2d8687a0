// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;

/** Serves the sockets and timers of all subscribers on the thread that calls it. A workload polls whenever it waits. */
final class Poller implements AutoCloseable {

    private static final int MAX_FRAME_BYTES = 4 << 20;
    private static final long TIMEOUT_MS = 5;

    private record Task(long dueNs, Runnable action) {}

    private final Selector selector;
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(MAX_FRAME_BYTES);
    private final Queue<Task> tasks = new PriorityQueue<>(Comparator.comparingLong(Task::dueNs));

    Poller() throws IOException {
        selector = Selector.open();
    }

    SelectionKey register(SocketChannel channel, ClientSocket socket) throws IOException {
        return channel.register(selector, SelectionKey.OP_CONNECT, socket);
    }

    void schedule(long delayNs, Runnable action) {
        tasks.add(new Task(System.nanoTime() + delayNs, action));
    }

    /** Handles the sockets that are ready, and waits briefly if there are none. */
    void poll() throws IOException {
        selector.select(this::onReady, TIMEOUT_MS);
        while (!tasks.isEmpty() && tasks.element().dueNs() <= System.nanoTime()) {
            tasks.remove().action().run();
        }
    }

    void pollNow() throws IOException {
        selector.selectNow(this::onReady);
    }

    void pollUntil(long endNs) throws IOException {
        while (System.nanoTime() < endNs) {
            poll();
        }
    }

    private void onReady(SelectionKey key) {
        ((ClientSocket) key.attachment()).onReady(buffer.clear());
    }

    @Override
    public void close() throws IOException {
        selector.close();
    }
}
