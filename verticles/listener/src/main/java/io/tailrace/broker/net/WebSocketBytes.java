// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.FileRegion;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.netty.util.ReferenceCountUtil;

/**
 * Carries a byte stream over a WebSocket. It unwraps incoming binary messages, and wraps each write in a binary
 * message.
 *
 * <p>A server does not mask its frames (RFC 6455, section 5.1), so a write only gets a header, and a file region still
 * leaves by sendfile. Only one event loop uses it.
 */
final class WebSocketBytes extends ChannelDuplexHandler {

    private static final int FINAL_BINARY = 0x82;
    private static final int FINAL_CLOSE = 0x88;
    private static final int FINAL_PONG = 0x8A;
    private static final int SHORT_LENGTH = 125;
    private static final int TWO_BYTES = 126;
    private static final int EIGHT_BYTES = 127;
    private static final int MAX_HEADER_BYTES = 10;
    private static final int GOING_AWAY = 1001;

    private final WebSocketReader reader = new WebSocketReader();
    private int code = GOING_AWAY;
    private boolean ended;

    @Override
    public void channelRead(ChannelHandlerContext channel, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        if (ended) {
            bytes.release();
            return;
        }
        try {
            reader.read(bytes);
        } catch (WebSocketReader.Fault fault) {
            bytes.release();
            code = fault.code();
            channel.fireExceptionCaught(fault);
            return;
        }
        if (bytes.isReadable()) {
            channel.fireChannelRead(bytes);
        } else {
            bytes.release();
        }
        byte[] ping = reader.takePing();
        // Only the newest ping needs a pong. A client that is not reading gets none.
        if (ping != null && channel.channel().isWritable() && !ended) {
            ByteBuf pong = header(channel, FINAL_PONG, ping.length).writeBytes(ping);
            ChannelFuture unused = channel.writeAndFlush(pong, channel.voidPromise());
        }
        if (reader.closeCode() != 0) {
            code = reader.closeCode();
            close(channel, channel.newPromise());
        }
    }

    @Override
    public void write(ChannelHandlerContext channel, Object message, ChannelPromise promise) {
        if (message instanceof WebSocketFrame) {
            // Vert.x sends a close frame when it stops, and would wait for a reply that no longer reaches it.
            ReferenceCountUtil.release(message);
            promise.trySuccess();
            close(channel, channel.newPromise());
            return;
        }
        long length = message instanceof ByteBuf bytes
                ? bytes.readableBytes()
                : message instanceof FileRegion region ? region.count() : 0;
        if (length > 0) {
            ChannelFuture unused = channel.write(header(channel, FINAL_BINARY, length), channel.voidPromise());
        }
        ChannelFuture unused = channel.write(message, promise);
    }

    /** Sends the reason if the socket accepts it at once. It does not wait for the client. */
    @Override
    public void close(ChannelHandlerContext channel, ChannelPromise promise) {
        if (!ended) {
            ended = true;
            ByteBuf closeFrame = header(channel, FINAL_CLOSE, Short.BYTES).writeShort(code);
            ChannelFuture unused = channel.writeAndFlush(closeFrame, channel.voidPromise());
        }
        ChannelFuture unused = channel.close(promise);
    }

    private static ByteBuf header(ChannelHandlerContext channel, int kind, long length) {
        ByteBuf out = channel.alloc().directBuffer(MAX_HEADER_BYTES + (kind == FINAL_BINARY ? 0 : (int) length));
        out.writeByte(kind);
        if (length <= SHORT_LENGTH) {
            out.writeByte((int) length);
        } else if (length <= 0xFFFF) {
            out.writeByte(TWO_BYTES).writeShort((int) length);
        } else {
            out.writeByte(EIGHT_BYTES).writeLong(length);
        }
        return out;
    }
}
