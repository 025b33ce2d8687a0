// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@Timeout(60)
@EnabledOnOs(OS.LINUX)
final class ChannelsTest {

    private final EventLoopGroup loops = new MultiThreadIoEventLoopGroup(2, EpollIoHandler.newFactory());

    @AfterEach
    void close() {
        loops.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
    }

    @Test
    void aMoveKeepsTheUnreadBytesOfAPeerThatHasClosed() throws Exception {
        Channel channel = pausedAfterLastByte(7);
        CompletableFuture<Boolean> isActive = new CompletableFuture<>();
        Channels.move(channel, fasterThanItsCaller(loops.next()), () -> isActive.complete(channel.isActive()));
        assertThat(isActive.get()).isTrue();

        CompletableFuture<Byte> received = new CompletableFuture<>();
        channel.pipeline().addLast(new SimpleChannelInboundHandler<ByteBuf>() {
            @Override
            protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
                received.complete(bytes.readByte());
            }
        });
        channel.config().setAutoRead(true);
        assertThat(received.get()).isEqualTo((byte) 7);
    }

    private Channel pausedAfterLastByte(int lastByte) throws Exception {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Channel channel = new Bootstrap()
                    .group(loops)
                    .channel(EpollSocketChannel.class)
                    .option(ChannelOption.AUTO_READ, false)
                    .handler(new ChannelInboundHandlerAdapter())
                    .connect(server.getLocalSocketAddress())
                    .sync()
                    .channel();
            channel.eventLoop().submit(() -> Channels.configure(channel)).sync();
            try (Socket peer = server.accept()) {
                peer.getOutputStream().write(lastByte);
            }
            return channel;
        }
    }

    /** Returns a loop that polls its sockets before a call from another thread returns, as if that thread were preempted. */
    private static EventLoop fasterThanItsCaller(EventLoop loop) {
        InvocationHandler preempted = (proxy, method, arguments) -> {
            Object result = method.invoke(loop, arguments);
            if (!loop.inEventLoop()) {
                loop.schedule(() -> {}, 50, TimeUnit.MILLISECONDS).sync();
            }
            return result;
        };
        return (EventLoop)
                Proxy.newProxyInstance(EventLoop.class.getClassLoader(), new Class<?>[] {EventLoop.class}, preempted);
    }
}
