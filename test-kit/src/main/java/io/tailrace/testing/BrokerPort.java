// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing;

import io.tailrace.protocol.FrameLimits;
import io.tailrace.protocol.GuardedReader;
import io.tailrace.protocol.MalformedFrameException;
import io.tailrace.protocol.RequestBody;
import io.tailrace.protocol.RequestHead;
import io.tailrace.testing.Apis.Caller;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Kafka port of an in-memory broker, on the loopback address. Each connection has a thread, which handles its
 * requests in order.
 */
final class BrokerPort {

    private static final Logger LOG = LoggerFactory.getLogger(InMemoryBroker.class);
    private static final String HOST = "127.0.0.1";
    private static final FrameLimits LIMITS = FrameLimits.afterAuthentication();

    private final BrokerLock broker;
    private final Apis apis;
    private final ServerSocket server;
    private final Set<Socket> open = ConcurrentHashMap.newKeySet();
    private final AtomicLong lastId = new AtomicLong();
    private volatile boolean isReachable = true;

    BrokerPort(BrokerLock broker, Apis apis) {
        this.broker = broker;
        this.apis = apis;
        try {
            this.server = new ServerSocket(0, 0, InetAddress.getByName(HOST));
        } catch (IOException e) {
            throw new UncheckedIOException("the in-memory broker cannot bind a port on " + HOST, e);
        }
        DaemonThreads.start("in-memory-broker", this::accept);
    }

    String host() {
        return HOST;
    }

    int port() {
        return server.getLocalPort();
    }

    private void accept() {
        while (!server.isClosed()) {
            try {
                Socket socket = server.accept();
                open.add(socket);
                if (isReachable && !server.isClosed()) {
                    DaemonThreads.start("in-memory-broker-connection", () -> serve(socket));
                } else {
                    close(socket);
                }
            } catch (IOException e) {
                if (!server.isClosed()) {
                    LOG.warn("the in-memory broker could not accept a connection", e);
                }
            }
        }
    }

    private void serve(Socket socket) {
        long id = lastId.incrementAndGet();
        try {
            socket.setTcpNoDelay(true);
            DataInputStream in = new DataInputStream(socket.getInputStream());
            while (true) {
                int bytes = in.readInt();
                if (bytes < RequestHead.MIN_BYTES || bytes > LIMITS.frameBytes()) {
                    throw new MalformedFrameException("a request of " + bytes + " bytes");
                }
                byte[] frame = new byte[bytes];
                in.readFully(frame);
                ByteBuffer response = answer(id, socket, ByteBuffer.wrap(frame));
                if (response != null) {
                    socket.getOutputStream().write(response.array(), response.arrayOffset(), response.limit());
                }
            }
        } catch (IOException | DisconnectException | MalformedFrameException e) {
            LOG.debug("a connection to the in-memory broker has ended", e);
        } catch (RuntimeException e) {
            LOG.error("the in-memory broker could not handle a request, and closes the connection", e);
        } finally {
            close(socket);
        }
    }

    private @Nullable ByteBuffer answer(long connection, Socket socket, ByteBuffer frame) {
        GuardedReader reader = new GuardedReader(frame, LIMITS.readCount());
        RequestHead head = RequestHead.read(reader);
        if (!apis.has(head.api(), head.version())) {
            if (head.api() == ApiKeys.API_VERSIONS) {
                return response(head, apis.versions(Errors.UNSUPPORTED_VERSION), (short) 0);
            }
            LOG.warn("the in-memory broker does not support {} in version {}", head.api(), head.version());
            throw new MalformedFrameException("no " + head.api() + " in version " + head.version());
        }
        ApiMessage request = RequestBody.read(head, reader).data();
        Caller caller = new Caller(connection, head.clientId(), head.version(), () -> close(socket));
        Optional<ApiMessage> answer =
                broker.locked(() -> Optional.ofNullable(apis.handle(head.api(), caller, request)));
        return answer.isEmpty() ? null : response(head, answer.get(), head.version());
    }

    private static ByteBuffer response(RequestHead head, ApiMessage answer, short version) {
        ByteBuffer body = RequestUtils.serialize(
                new ResponseHeaderData().setCorrelationId(head.correlationId()),
                head.responseHeaderVersion(),
                answer,
                version);
        return ByteBuffer.allocate(Integer.BYTES + body.remaining())
                .putInt(body.remaining())
                .put(body)
                .flip();
    }

    /** Accepts or refuses new connections. Refusing them also closes the open ones. */
    void setReachable(boolean isReachable) {
        this.isReachable = isReachable;
        if (!isReachable) {
            closeAll();
        }
    }

    boolean isReachable() {
        return isReachable;
    }

    void closeAll() {
        open.forEach(this::close);
    }

    private void close(Socket socket) {
        open.remove(socket);
        try {
            socket.close();
        } catch (IOException e) {
            LOG.debug("a socket could not be closed", e);
        }
    }

    void close() {
        try {
            server.close();
        } catch (IOException e) {
            LOG.debug("the port could not be closed", e);
        }
        closeAll();
    }
}
