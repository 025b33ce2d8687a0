// SPDX-License-Identifier: Apache-2.0
package io.tailrace.support;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** A TCP proxy on loopback between clients and a node. It can be cut, and led to another node. */
public final class Cable implements AutoCloseable {

    private final ServerSocket server;

    private final Set<Socket> ends = ConcurrentHashMap.newKeySet();
    private final AtomicLong toClients = new AtomicLong();
    private volatile int target;
    private volatile boolean cut;
    private volatile boolean blocksWebSockets;

    /** Creates a cable that is cut until {@link #leadTo} names a target. */
    public Cable() throws IOException {
        this(FreePorts.one(), 0, true);
    }

    public Cable(int target) throws IOException {
        this(0, target, false);
    }

    private Cable(int port, int target, boolean cut) throws IOException {
        this.target = target;
        this.cut = cut;
        this.server = new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
        Thread.ofVirtual().start(this::accept);
    }

    public String address() {
        return "127.0.0.1:" + port();
    }

    /** Mends the cable, and leads new connections to this port. */
    public synchronized void leadTo(int port) {
        target = port;
        cut = false;
    }

    public int port() {
        return server.getLocalPort();
    }

    /** Bytes from the node so far. */
    public long toClients() {
        return toClients.get();
    }

    /** Breaks open connections, with their data in flight, and refuses new ones. */
    public synchronized void cut() {
        cut = true;
        ends.forEach(Cable::drop);
    }

    public void mend() {
        cut = false;
    }

    /** As a proxy that does not pass the header {@code Upgrade} on. */
    public void blockWebSockets(boolean blocks) {
        blocksWebSockets = blocks;
    }

    private void accept() {
        while (!server.isClosed()) {
            try {
                Socket near = server.accept();
                Thread.ofVirtual().start(() -> join(near));
            } catch (IOException closed) {
                return;
            }
        }
    }

    private void join(Socket near) {
        try (near;
                Socket far = new Socket()) {
            if (connect(near, far)) {
                Thread back = Thread.ofVirtual().start(() -> carry(far, near, toClients));
                carry(near, far, new AtomicLong());
                back.join();
            }
        } catch (IOException | InterruptedException gone) {
            drop(near);
        } finally {
            ends.removeIf(Socket::isClosed);
        }
    }

    /** Returns false if the cable is cut. Synchronized, so that no connection to the old target survives a cut. */
    private synchronized boolean connect(Socket near, Socket far) throws IOException {
        if (cut) {
            return false;
        }
        far.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), target));
        near.setTcpNoDelay(true);
        far.setTcpNoDelay(true);
        ends.add(near);
        ends.add(far);
        return true;
    }

    private void carry(Socket from, Socket to, AtomicLong carried) {
        byte[] bytes = new byte[16 * 1024];
        try {
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            for (int read = in.read(bytes); read >= 0; read = in.read(bytes)) {
                if (blocksWebSockets) {
                    String text =
                            new String(bytes, 0, read, ISO_8859_1).replace("Upgrade: websocket", "Dropped: websocket");
                    out.write(text.getBytes(ISO_8859_1));
                } else {
                    out.write(bytes, 0, read);
                }
                carried.addAndGet(read);
            }
        } catch (IOException gone) {
            // the other end hears of it below
        }
        drop(to);
        drop(from);
    }

    private static void drop(Socket socket) {
        try {
            socket.close();
        } catch (IOException gone) {
            // It is closed already.
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
        cut();
    }
}
