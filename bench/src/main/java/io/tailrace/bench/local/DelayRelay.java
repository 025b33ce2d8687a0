// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.local;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;

/**
 * A TCP proxy on the loopback interface that delays the bytes in each direction, to simulate network latency between
 * nodes.
 *
 * <p>It needs no privileges and no kernel module. Unlike on a real link, a small socket buffer does not limit the
 * throughput, because TCP itself sees no delay on either side of the proxy. Thread-safe.
 */
final class DelayRelay implements Closeable {

    /**
     * The maximum number of delayed bytes in one direction; at this limit the relay stops reading. It equals the
     * largest default send buffer of Linux.
     */
    private static final int MAX_IN_FLIGHT_BYTES = 4 << 20;

    private static final int READ_BYTES = 128 << 10;

    /** Bytes and the time at which to forward them. An empty chunk marks the end of the stream. */
    private record Chunk(ByteBuffer bytes, long dueNs) {}

    private final ServerSocket listener;
    private final InetSocketAddress destination;
    private final long delayNs;

    private DelayRelay(ServerSocket listener, InetSocketAddress destination, Duration roundTrip) {
        this.listener = listener;
        this.destination = destination;
        this.delayNs = roundTrip.toNanos() / 2;
    }

    static DelayRelay start(InetSocketAddress address, InetSocketAddress destination, Duration roundTrip)
            throws IOException {
        ServerSocket listener;
        try {
            listener = new ServerSocket(address.getPort(), 0, address.getAddress());
        } catch (IOException e) {
            throw new IOException(
                    "a delay needs the loopback address " + address.getHostString() + ", as on Linux: "
                            + e.getMessage(),
                    e);
        }
        DelayRelay relay = new DelayRelay(listener, destination, roundTrip);
        start(relay::accept);
        return relay;
    }

    private static void start(Runnable task) {
        Thread.ofPlatform().name("bench-relay").daemon().start(task);
    }

    int port() {
        return listener.getLocalPort();
    }

    private void accept() {
        try {
            while (true) {
                Socket accepted = listener.accept();
                start(() -> relay(accepted));
            }
        } catch (IOException closed) {
            // Normally close() has closed the listener. Any other failure needs no handling here: the nodes can no
            // longer connect, and the workload reports that.
        }
    }

    /**
     * Relays one connection until either end closes it. Half-closed connections are not supported, because brokers do
     * not use them.
     */
    private void relay(Socket accepted) {
        try (accepted;
                Socket connected = new Socket(destination.getAddress(), destination.getPort())) {
            accepted.setTcpNoDelay(true);
            connected.setTcpNoDelay(true);
            start(new Direction(connected, accepted)::forward);
            new Direction(accepted, connected).forward();
        } catch (IOException refused) {
            // The destination node is not listening yet. Closing the accepted socket makes the connecting node retry.
        }
    }

    /** Stops accepting connections. Existing connections stay open until the connected nodes exit. */
    @Override
    public void close() throws IOException {
        listener.close();
    }

    private final class Direction {

        private final Socket from;
        private final Socket to;
        private final BlockingQueue<Chunk> chunks = new LinkedBlockingQueue<>();
        private final Semaphore window = new Semaphore(MAX_IN_FLIGHT_BYTES);

        Direction(Socket from, Socket to) {
            this.from = from;
            this.to = to;
        }

        private void read() {
            byte[] buffer = new byte[READ_BYTES];
            try {
                InputStream in = from.getInputStream();
                for (int count = in.read(buffer); count > 0; count = in.read(buffer)) {
                    window.acquireUninterruptibly(count);
                    chunks.add(new Chunk(ByteBuffer.wrap(Arrays.copyOf(buffer, count)), System.nanoTime() + delayNs));
                }
            } catch (IOException reset) {
                // Treat a connection reset as the end of the stream.
            }
            chunks.add(new Chunk(ByteBuffer.allocate(0), System.nanoTime() + delayNs));
        }

        void forward() {
            start(this::read);
            try (from;
                    to) {
                OutputStream out = to.getOutputStream();
                for (ByteBuffer bytes = nextDue(); bytes.hasRemaining(); bytes = nextDue()) {
                    out.write(bytes.array());
                    window.release(bytes.remaining());
                }
            } catch (IOException | InterruptedException ended) {
                // Both sockets are closed now. Wake the reading thread if it waits for buffer space, so that it ends
                // too.
                window.release(MAX_IN_FLIGHT_BYTES);
            }
        }

        private ByteBuffer nextDue() throws InterruptedException {
            Chunk chunk = chunks.take();
            while (chunk.dueNs() - System.nanoTime() > 0) {
                LockSupport.parkNanos(chunk.dueNs() - System.nanoTime());
            }
            return chunk.bytes();
        }
    }
}
