// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;

/** Forwards ports from one loopback address to another, and delays all bytes by half a round trip. */
final class DelayProxy implements AutoCloseable {

    /** The address at which the proxy listens. */
    static final String HOST = "127.0.0.2";

    private static final int CHUNK_BYTES = 64 << 10;

    /** Limits the bytes in flight, as the window of TCP does. */
    private static final int MAX_CHUNKS = 128;

    /** @param bytes empty at the end of the stream */
    private record Chunk(long dueNanos, byte[] bytes) {}

    private final Duration roundTrip;
    private final List<ServerSocket> servers = new ArrayList<>();
    private volatile boolean isCut;

    DelayProxy(Duration roundTrip) {
        this.roundTrip = roundTrip;
    }

    /** Forwards a port of {@link #HOST} to the same port of 127.0.0.1. */
    void forward(int port) throws IOException {
        ServerSocket server = new ServerSocket(port, 50, InetAddress.getByName(HOST));
        servers.add(server);
        Thread.ofPlatform().daemon().start(() -> {
            try {
                while (true) {
                    Socket near = server.accept();
                    Thread.ofPlatform().daemon().start(() -> join(near, port));
                }
            } catch (IOException closed) {
                // The test has ended.
            }
        });
    }

    /** Drops all further bytes, and closes no connection. */
    void cut() {
        isCut = true;
    }

    private void join(Socket near, int port) {
        try (near;
                Socket far = new Socket()) {
            Thread.sleep(roundTrip); // the handshake of TCP
            far.connect(new InetSocketAddress("127.0.0.1", port));
            near.setTcpNoDelay(true);
            far.setTcpNoDelay(true);
            Thread.ofPlatform().daemon().start(() -> carry(far, near));
            carry(near, far);
        } catch (IOException | InterruptedException refused) {
            // The caller sees its connection close.
        }
    }

    private void carry(Socket from, Socket to) {
        BlockingQueue<Chunk> inFlight = new ArrayBlockingQueue<>(MAX_CHUNKS);
        Thread reader = Thread.ofPlatform().daemon().start(() -> {
            byte[] buffer = new byte[CHUNK_BYTES];
            try {
                int length;
                do {
                    length = read(from, buffer);
                    inFlight.put(new Chunk(System.nanoTime() + roundTrip.toNanos() / 2, Arrays.copyOf(buffer, length)));
                } while (length > 0);
            } catch (InterruptedException ended) {
                // The other end has closed.
            }
        });
        try (from;
                to) {
            for (Chunk chunk = inFlight.take(); chunk.bytes().length > 0; chunk = inFlight.take()) {
                TimeUnit.NANOSECONDS.sleep(chunk.dueNanos() - System.nanoTime());
                if (!isCut) {
                    to.getOutputStream().write(chunk.bytes());
                }
            }
        } catch (IOException | InterruptedException ended) {
            reader.interrupt();
        }
    }

    /** Returns 0 if the connection has ended. */
    private static int read(Socket from, byte[] buffer) {
        try {
            return Math.max(0, from.getInputStream().read(buffer));
        } catch (IOException reset) {
            return 0;
        }
    }

    /** Stops listening. Connections end with the processes of the nodes. */
    @Override
    public void close() throws IOException {
        for (ServerSocket server : servers) {
            server.close();
        }
    }
}
