// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.tailrace.bench.local.LocalCertificate;
import io.tailrace.bench.servers.LocalServer;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.concurrent.ThreadLocalRandom;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * One WebSocket connection (RFC 6455), with only the parts that the load needs. The load shares the machine with the
 * servers, so an event costs one read into a shared buffer, and there is no pipeline of handlers to build in a storm.
 */
final class ClientSocket {

    private static final int TEXT = 1;
    private static final int CLOSE = 8;
    private static final int PING = 9;
    private static final int PONG = 10;
    private static final int FINAL = 0x80;
    private static final int MASKED = 0x80;
    private static final int TWO_BYTE_LENGTH = 126;
    private static final int EIGHT_BYTE_LENGTH = 127;
    private static final byte[] NOTHING = {};

    /** The address of a server's WebSockets, and the request that opens one. */
    public record Endpoint(InetSocketAddress address, String request, ClientTls.@Nullable Shared tls) {
        public static Endpoint of(LocalServer server, String path, String... headers) throws SSLException {
            int port = server.httpPort();
            LocalCertificate certificate = server.certificate().orElse(null);
            String host = LocalServer.HOST + ":" + port;
            StringBuilder request = new StringBuilder(
                    """
                    GET %s HTTP/1.1
                    Host: %s
                    Origin: %s
                    Connection: Upgrade
                    Upgrade: websocket
                    Sec-WebSocket-Version: 13
                    Sec-WebSocket-Key: dGFpbHJhY2UgYmVuY2ggMQ==
                    """
                            .formatted(path, host, HttpBackend.origin(server)));
            for (String header : headers) {
                request.append(header).append('\n');
            }
            return new Endpoint(
                    new InetSocketAddress(LocalServer.HOST, port),
                    (request + "\n").replace("\n", "\r\n"),
                    certificate == null ? null : ClientTls.Shared.trusting(certificate));
        }

        /** Returns the endpoint of one node, for a page that keeps its TLS session. */
        Endpoint forPage(int page, int port) {
            return new Endpoint(
                    new InetSocketAddress(LocalServer.HOST, port), request, tls == null ? null : tls.forPage(page));
        }
    }

    interface Listener {

        void onOpen();

        void onMessage(String message);

        /** Reports that the connection was refused or has ended. The listener must {@link #reset} it. */
        void onFailure(String reason);
    }

    private final Endpoint endpoint;
    private final Listener listener;
    private final SocketChannel channel;
    private final SelectionKey key;
    private final @Nullable ClientTls tls;
    private boolean isUpgraded;
    private byte[] unread = NOTHING;
    private String fragments = "";

    ClientSocket(Poller poller, Endpoint endpoint, Listener listener) throws IOException {
        this.endpoint = endpoint;
        this.listener = listener;
        channel = SocketChannel.open(StandardProtocolFamily.INET);
        channel.configureBlocking(false);
        channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
        channel.setOption(StandardSocketOptions.SO_LINGER, 0);
        tls = endpoint.tls() == null ? null : new ClientTls(endpoint.tls(), channel);
        key = poller.register(channel, this);
    }

    void connect() {
        try {
            channel.connect(endpoint.address());
            finishConnect();
        } catch (IOException e) {
            listener.onFailure(e.toString());
        }
    }

    private void finishConnect() throws IOException {
        if (channel.finishConnect()) {
            key.interestOps(SelectionKey.OP_READ);
            write(ByteBuffer.wrap(endpoint.request().getBytes(ISO_8859_1)));
        }
    }

    void onReady(ByteBuffer buffer) {
        try {
            if (channel.isConnectionPending()) {
                finishConnect();
            } else {
                read(buffer);
            }
        } catch (IOException e) {
            listener.onFailure(e.toString());
        }
    }

    private void read(ByteBuffer in) throws IOException {
        if (!in.put(unread).hasRemaining()) {
            throw new IOException("a frame has more than " + in.capacity() + " bytes");
        }
        if (tls == null ? channel.read(in) < 0 : !tls.read(in)) {
            throw new EOFException("the server closed the connection");
        }
        in.flip();
        boolean isComplete = true;
        while (isComplete && in.hasRemaining() && channel.isOpen()) {
            in.mark();
            isComplete = isUpgraded ? readFrame(in) : readResponse(in);
        }
        unread = isComplete ? NOTHING : bytes(in.reset(), in.remaining());
    }

    /** Returns false if the response to the upgrade request is incomplete. */
    private boolean readResponse(ByteBuffer in) throws IOException {
        String response = new String(bytes(in, in.remaining()), ISO_8859_1);
        int end = response.indexOf("\r\n\r\n");
        if (end < 0) {
            return false;
        }
        if (!response.startsWith("HTTP/1.1 101")) {
            throw new IOException(response.substring(0, response.indexOf('\r')));
        }
        in.position(end + 4);
        isUpgraded = true;
        listener.onOpen();
        return true;
    }

    /** Returns false if the next frame is incomplete. */
    private boolean readFrame(ByteBuffer in) throws IOException {
        int first = in.get();
        long length = readLength(in);
        if (length < 0 || length > in.remaining()) {
            return false;
        }
        String payload = new String(bytes(in, (int) length), ISO_8859_1);
        switch (first & 0xf) {
            case CLOSE ->
                throw new EOFException("the server closed the WebSocket: " + payload.replaceFirst("(?s)..", ""));
            case PING -> send(PONG, payload);
            case PONG -> {}
            default -> {
                String message = fragments.isEmpty() ? payload : fragments + payload;
                boolean isFinal = (first & FINAL) != 0;
                fragments = isFinal ? "" : message;
                if (isFinal) {
                    listener.onMessage(message);
                }
            }
        }
        return true;
    }

    /** Returns the length of a frame's payload, or -1 if the header is incomplete. */
    private static long readLength(ByteBuffer in) {
        int length = in.hasRemaining() ? in.get() : -1;
        return switch (length) {
            case TWO_BYTE_LENGTH -> in.remaining() < Short.BYTES ? -1 : Short.toUnsignedInt(in.getShort());
            case EIGHT_BYTE_LENGTH -> in.remaining() < Long.BYTES ? -1 : in.getLong();
            default -> length;
        };
    }

    private static byte[] bytes(ByteBuffer in, int count) {
        byte[] bytes = new byte[count];
        in.get(bytes);
        return bytes;
    }

    /** Sends a text of less than 64 KiB. */
    void send(String text) {
        send(TEXT, text);
    }

    private void send(int opcode, String payload) {
        ByteBuffer frame = ByteBuffer.allocate(8 + payload.length()).put((byte) (FINAL | opcode));
        if (payload.length() < TWO_BYTE_LENGTH) {
            frame.put((byte) (MASKED | payload.length()));
        } else {
            frame.put((byte) (MASKED | TWO_BYTE_LENGTH)).putShort((short) payload.length());
        }
        int maskAt = frame.position();
        frame.putInt(ThreadLocalRandom.current().nextInt());
        for (int i = 0; i < payload.length(); i++) {
            frame.put((byte) (payload.charAt(i) ^ frame.get(maskAt + (i & 3))));
        }
        try {
            write(frame.flip());
        } catch (IOException e) {
            listener.onFailure(e.toString());
        }
    }

    private void write(ByteBuffer bytes) throws IOException {
        if (tls == null) {
            writeAll(channel, bytes);
        } else {
            tls.write(bytes);
        }
    }

    /** Clients send so little that the socket's buffer is full only if the server has stopped reading. */
    static void writeAll(SocketChannel channel, ByteBuffer bytes) throws IOException {
        channel.write(bytes);
        if (bytes.hasRemaining()) {
            throw new IOException("the server does not read");
        }
    }

    /** Ends the connection with a TCP reset, as a failing proxy does. */
    void reset() {
        if (tls != null && channel.isOpen()) {
            tls.close();
        }
        try {
            channel.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
