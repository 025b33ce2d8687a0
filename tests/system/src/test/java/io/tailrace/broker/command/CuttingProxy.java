// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.protocol.ApiKeys;

/** Relays a command's requests to a node, and cuts it off after a number of changes, as if its process had ended. */
final class CuttingProxy implements AutoCloseable {

    private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final AtomicInteger changesLeft = new AtomicInteger(Integer.MAX_VALUE);

    CuttingProxy() throws IOException {}

    String address() {
        return "127.0.0.1:" + server.getLocalPort();
    }

    /** The node gets this many requests that are not reads, but the last response is lost. */
    void cutAfter(int changes) {
        changesLeft.set(changes);
    }

    void start(int nodePort) {
        Thread.startVirtualThread(() -> {
            try {
                while (true) {
                    Socket client = server.accept();
                    Thread.startVirtualThread(() -> relay(client, nodePort));
                }
            } catch (IOException closed) {
                // The test has ended.
            }
        });
    }

    private void relay(Socket client, int nodePort) {
        try (client;
                Socket node = new Socket(InetAddress.getLoopbackAddress(), nodePort)) {
            while (changesLeft.get() > 0) {
                ByteBuffer request = frame(client);
                node.getOutputStream().write(request.array());
                ByteBuffer response = frame(node);
                boolean isChange = ApiKeys.forId(request.getShort(4)).name().matches(".*(CREATE|ALTER|DELETE).*");
                if (!isChange || changesLeft.decrementAndGet() > 0) {
                    client.getOutputStream().write(response.array());
                }
            }
        } catch (IOException closed) {
            // The command has ended.
        }
    }

    private static ByteBuffer frame(Socket from) throws IOException {
        DataInputStream in = new DataInputStream(from.getInputStream());
        int size = in.readInt();
        return ByteBuffer.allocate(4 + size).putInt(size).put(in.readNBytes(size));
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
