// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.frames;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.util.ReferenceCountUtil;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.WebSocketClient;
import io.vertx.core.internal.ContextInternal;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client that has missed a frame must not keep its connection. The sizes give a combined, a single and a fragmented write. */
@Timeout(120)
final class FailedWriteTest {

    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void stop() {
        vertx.close().await();
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 20_000, SocketWriter.WHOLE + 1})
    void aLackOfBuffersClosesTheConnection(int bytes) throws Exception {
        assertCloses(bytes, channel -> channel.config().setAllocator(new PooledByteBufAllocator(false) {
            @Override
            protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
                throw new OutOfMemoryError("no direct memory");
            }
        }));
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 20_000, SocketWriter.WHOLE + 1})
    void aFailureInThePipelineClosesTheConnection(int bytes) throws Exception {
        assertCloses(bytes, channel -> channel.pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
            @Override
            public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
                ReferenceCountUtil.release(message);
                throw new OutOfMemoryError("no direct memory");
            }
        }));
    }

    private void assertCloses(int bytes, Consumer<Channel> fault) throws Exception {
        CompletableFuture<Runnable> failingWrite = new CompletableFuture<>();
        int port = vertx.createHttpServer()
                .requestHandler(request -> request.toWebSocket().onSuccess(upgraded -> {
                    ContextInternal context = ContextInternal.current();
                    FrameSocket socket = FrameSocket.takeOver(upgraded, context, 1_000, null);
                    FrameWriter writer =
                            socket.writer(new SocketFlusher(context.nettyEventLoop()), true, () -> {}, () -> true);
                    failingWrite.complete(() -> context.runOnContext(here -> {
                        fault.accept(socket.channel().channel());
                        writer.send(writer.dataHead(1), Buffer.buffer(new byte[bytes]));
                    }));
                }))
                .listen(0, "127.0.0.1")
                .await()
                .actualPort();
        CompletableFuture<String> outcome = new CompletableFuture<>();
        WebSocketClient client = vertx.createWebSocketClient();
        client.connect(port, "127.0.0.1", "/")
                .await()
                .handler(frame -> outcome.complete("received"))
                .closeHandler(closed -> outcome.complete("closed"));

        failingWrite.get().run();

        assertThat(outcome.get()).isEqualTo("closed");
        client.close().await();
    }
}
