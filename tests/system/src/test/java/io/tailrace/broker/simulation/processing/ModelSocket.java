// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation.processing;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.tailrace.broker.simulation.platform.Replaces;
import io.tailrace.broker.simulation.platform.SimProcess;
import io.tailrace.client.TailraceClient;
import io.tailrace.client.internal.runtime.VertxInternals;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.SocketAddress;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A connection to the {@link ModelBroker}, which takes the place of the client's sockets. It serves its requests in order. */
public final class ModelSocket implements InvocationHandler {

    private static ModelBroker broker;

    private final SimProcess process = broker.scheduler.currentProcess();
    private final Context context = Vertx.currentContext();
    private final Deque<ByteBuffer> requests = new ArrayDeque<>();
    private final int node;
    private Consumer<ByteBuf> reader;
    private Handler<?> onClose;
    private boolean isClosed;

    private ModelSocket(int node) {
        this.node = node;
    }

    static void connectTo(ModelBroker model) {
        broker = model;
    }

    @Replaces(Vertx.class)
    public static NetClient createNetClient(Vertx vertx, NetClientOptions options) {
        return proxy(
                NetClient.class,
                (client, method, arguments) -> Future.succeededFuture(
                        method.getName().equals("connect")
                                ? proxy(NetSocket.class, new ModelSocket(((SocketAddress) arguments[0]).port() - 1))
                                : null));
    }

    @Replaces(VertxInternals.class)
    public static ByteBuf allocate(VertxInternals vertx, NetSocket socket, int bytes) {
        return Unpooled.wrappedBuffer(new byte[bytes]).clear();
    }

    @Replaces(VertxInternals.class)
    public static void read(VertxInternals vertx, NetSocket socket, Consumer<ByteBuf> reader) {
        ((ModelSocket) Proxy.getInvocationHandler(socket)).reader = reader;
    }

    @Replaces(VertxInternals.class)
    public static void write(VertxInternals vertx, NetSocket socket, ByteBuf bytes) {
        ModelSocket model = (ModelSocket) Proxy.getInvocationHandler(socket);
        model.requests.add(bytes.skipBytes(Integer.BYTES).nioBuffer());
        if (model.requests.size() == 1) {
            model.afterLatency(model::serve);
        }
    }

    @Replaces(VertxInternals.class)
    public static void abort(VertxInternals vertx, NetSocket socket) {
        socket.close();
    }

    @Replaces(LoggerFactory.class)
    public static Logger getLogger(String name) {
        return LoggerFactory.getLogger(TailraceClient.class);
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    @Override
    public Object invoke(Object socket, Method method, Object[] arguments) {
        if (method.getName().equals("closeHandler")) {
            onClose = (Handler<?>) arguments[0];
        } else if (method.getName().equals("close") && !isClosed) {
            isClosed = true;
            context.runOnContext(later -> onClose.handle(null));
        }
        return method.getReturnType() == Future.class ? Future.succeededFuture() : socket;
    }

    private void afterLatency(Runnable step) {
        broker.scheduler.afterMs(broker.random.nextInt(1, 8), () -> {
            if (broker.isolated.contains(host())) {
                broker.scheduler.afterMs(5_000, () -> afterLatency(step));
            } else if (!isClosed()) {
                step.run();
            }
        });
    }

    private void serve() {
        ByteBuffer frame = requests.element();
        RequestHeader header = RequestHeader.parse(frame);
        ApiMessage request = header.apiKey().messageType.newRequest();
        request.read(new ByteBufferAccessor(frame), header.apiVersion());
        ApiMessage response = broker.handle(this, request);
        if (response != null) {
            respond(header, response);
        } else {
            int waitMs = request instanceof FetchRequestData fetch
                    ? fetch.maxWaitMs()
                    : ((ShareFetchRequestData) request).maxWaitMs();
            broker.scheduler.afterMs(
                    waitMs, () -> respond(header, header.apiKey().messageType.newResponse()));
        }
    }

    private void respond(RequestHeader request, ApiMessage response) {
        var header = request.toResponseHeader();
        ByteBuffer body = RequestUtils.serialize(header.data(), header.headerVersion(), response, request.apiVersion());
        afterLatency(() -> {
            context.runOnContext(there -> {
                if (!isClosed) {
                    reader.accept(Unpooled.wrappedBuffer(
                            ByteBuffer.allocate(Integer.BYTES).putInt(0, body.remaining())));
                    reader.accept(Unpooled.wrappedBuffer(body));
                }
            });
            requests.remove();
            if (!requests.isEmpty()) {
                afterLatency(this::serve);
            }
        });
    }

    int host() {
        return process.host();
    }

    int node() {
        return node;
    }

    boolean isClosed() {
        return isClosed || !process.isAlive();
    }
}
