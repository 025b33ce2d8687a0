// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The response to plain HTTP on a TLS port. Browsers are redirected to the https address. Other clients get an error with that address, as
 * they may have sent data that should have been encrypted.
 */
final class PlainHttp {

    private static final int MAX_HEAD_BYTES = 8 * 1024;

    private static final Pattern REQUEST = Pattern.compile("([A-Z]+) (/[\\x21-\\x7e]*) HTTP/1\\.[01]");
    private static final Pattern HOST =
            Pattern.compile("\\r\\nhost:[ \\t]*([a-z0-9.:_\\[\\]-]{1,255})[ \\t]*\\r\\n", Pattern.CASE_INSENSITIVE);

    private PlainHttp() {}

    /**
     * Sends the response and closes the connection if the request's headers have fully arrived. Otherwise it consumes
     * nothing, and is called again with more bytes.
     */
    static void answer(ChannelHandlerContext channel, ByteBuf in) {
        String head = in.toString(in.readerIndex(), Math.min(in.readableBytes(), MAX_HEAD_BYTES), ISO_8859_1);
        int end = head.indexOf("\r\n\r\n");
        if (end < 0 && head.length() < MAX_HEAD_BYTES) {
            return;
        }
        in.skipBytes(in.readableBytes());
        ChannelFuture unused = channel.writeAndFlush(Unpooled.copiedBuffer(response(head), UTF_8))
                .addListener(ChannelFutureListener.CLOSE);
    }

    static String response(String head) {
        Matcher request = REQUEST.matcher(head);
        Matcher host = HOST.matcher(head);
        boolean isSocket = head.toLowerCase(Locale.ROOT).contains("\r\nupgrade: websocket");
        String right = !request.lookingAt() || !host.find()
                ? ""
                : (isSocket ? "wss://" : "https://") + host.group(1) + request.group(2);
        String text = "this port is encrypted: "
                + (right.isEmpty() ? "use https:// or wss:// instead of http:// or ws://" : "use " + right) + "\n";
        boolean canFollow = !right.isEmpty()
                && !isSocket
                && (request.group(1).equals("GET") || request.group(1).equals("HEAD"));
        return "HTTP/1.1 " + (canFollow ? "307 Temporary Redirect\r\nlocation: " + right : "400 Bad Request")
                + "\r\ncontent-type: text/plain; charset=utf-8\r\ncontent-length: " + text.length()
                + "\r\nconnection: close\r\n\r\n"
                + (head.startsWith("HEAD ") ? "" : text);
    }
}
