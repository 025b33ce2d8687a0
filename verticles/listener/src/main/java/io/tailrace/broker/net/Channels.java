// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.EventLoop;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import io.tailrace.broker.relay.RelayHeader;
import java.util.function.Consumer;

/** Takes the channels of relayed connections from Vert.x, and moves them between event loops. */
public final class Channels {

    /** Marks a stream that the cluster port has accepted. Its socket and its TLS session are another node's, not the client's. */
    static final AttributeKey<Boolean> ADOPTED = AttributeKey.valueOf(Channels.class, "adopted");

    /** Without this limit, a client that reads nothing would fill megabytes of kernel memory at each hop. */
    private static final long MAX_UNSENT_BYTES = 128 * 1024;

    private Channels() {}

    /** Sets the options of a socket that carries relayed bytes. */
    static void configure(Channel channel) {
        if (!channel.isActive()) {
            return;
        }
        channel.config().setOption(ChannelOption.SO_KEEPALIVE, true);
        if (channel instanceof EpollSocketChannel socket) {
            socket.config().setTcpNotSentLowAt(MAX_UNSENT_BYTES);
        }
        HangUpWatch.ignoreHangUp(channel);
    }

    /** Removes the handlers of a stream between nodes. Its TLS stays unless the client brings its own. */
    static void strip(Channel stream, RelayHeader header) {
        for (ChannelHandler handler : stream.pipeline().toMap().values()) {
            if (header.encrypted() || !(handler instanceof SslHandler)) {
                stream.pipeline().remove(handler);
            }
        }
    }

    /** Moves a paused channel, and runs {@code then} on the new loop. A channel that cannot move is closed before that. */
    public static void move(Channel channel, EventLoop loop, Runnable then) {
        if (channel.eventLoop().equals(loop)) {
            then.run();
            return;
        }
        ChannelFuture unused = channel.deregister().addListener(deregistered -> {
            // A registration makes the channel notice a hang-up again. The listener must undo that before the new loop
            // polls, so it is added first.
            ChannelFuture unusedToo = loop.register(channel.newPromise().addListener(registered -> {
                HangUpWatch.ignoreHangUp(channel);
                loop.execute(then);
            }));
        });
    }

    /** Moves a new stream of the cluster port to another event loop. Vert.x's handlers cannot move, so they are removed. */
    public static void moveStream(ChannelHandlerContext stream, EventLoop loop, Consumer<ChannelHandlerContext> next) {
        Channel channel = stream.channel();
        if (channel.eventLoop().equals(loop)) {
            next.accept(stream);
            return;
        }
        channel.config().setAutoRead(false);
        // The cluster port's response is flushed when the current read ends.
        channel.eventLoop().execute(() -> {
            ChannelPipeline pipeline = channel.pipeline();
            pipeline.toMap().values().stream()
                    .filter(it -> !(it instanceof SslHandler))
                    .forEach(pipeline::remove);
            move(channel, loop, () -> {
                if (channel.isActive()) {
                    next.accept(
                            pipeline.addLast(new ChannelInboundHandlerAdapter()).lastContext());
                    channel.config().setAutoRead(true);
                }
            });
        });
    }

    static void close(Channel channel) {
        ChannelFuture unused = channel.close();
    }
}
