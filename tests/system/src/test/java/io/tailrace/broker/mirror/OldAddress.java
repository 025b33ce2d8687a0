// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.support.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The address that clients know. It leads to one broker, to none, and then to another. */
final class OldAddress implements AutoCloseable {
    private static final int NOWHERE = -1;

    private final ServerSocket server = new ServerSocket(FreePorts.one(), 50, InetAddress.getLoopbackAddress());
    private final Set<Socket> open = new HashSet<>();
    private int target = NOWHERE;

    OldAddress() throws IOException {
        Thread.ofPlatform().daemon().start(this::accept);
    }

    String address() {
        return "127.0.0.1:" + server.getLocalPort();
    }

    synchronized void leadTo(int port) {
        target = port;
    }

    /** Breaks all connections, with the requests and responses under way. */
    synchronized void cut() {
        target = NOWHERE;
        open.forEach(OldAddress::drop);
        open.clear();
    }

    private void accept() {
        while (!server.isClosed()) {
            try {
                join(server.accept());
            } catch (IOException closed) {
                return;
            }
        }
    }

    private synchronized void join(Socket client) throws IOException {
        if (target == NOWHERE) {
            client.close();
            return;
        }
        Socket broker = new Socket(InetAddress.getLoopbackAddress(), target);
        open.addAll(List.of(client, broker));
        Thread.ofPlatform().daemon().start(() -> carry(client, broker));
        Thread.ofPlatform().daemon().start(() -> carry(broker, client));
    }

    private static void carry(Socket from, Socket to) {
        try {
            to.setTcpNoDelay(true);
            from.getInputStream().transferTo(to.getOutputStream());
        } catch (IOException cut) {
            // Both ends are closed below.
        }
        drop(from);
        drop(to);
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
        cut();
        server.close();
    }
}
