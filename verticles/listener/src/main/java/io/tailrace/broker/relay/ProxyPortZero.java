// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.relay;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.haproxy.HAProxyCommand;
import io.netty.handler.codec.haproxy.HAProxyMessage;
import io.netty.handler.codec.haproxy.HAProxyMessageDecoder;
import io.netty.handler.codec.haproxy.HAProxyProtocolVersion;
import io.netty.handler.codec.haproxy.HAProxyProxiedProtocol;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Decodes a PROXY header of version 1 with port 0, which the specification allows and Netty rejects. Proxies send it if they
 * know only the client's address. This handler precedes Netty's decoder, and leaves all other bytes to it.
 */
final class ProxyPortZero extends ByteToMessageDecoder {

    private static final int MAX_HEADER_BYTES = 108;
    private static final Pattern HEADER = Pattern.compile("PROXY (TCP[46]) (\\S+) (\\S+) (\\d{1,5}) (\\d{1,5})\r\n");

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        int length = Math.min(in.readableBytes(), MAX_HEADER_BYTES);
        Matcher header = HEADER.matcher(in.toString(in.readerIndex(), length, StandardCharsets.ISO_8859_1));
        if (header.lookingAt()) {
            int sourcePort = Integer.parseInt(header.group(4));
            int destinationPort = Integer.parseInt(header.group(5));
            if (sourcePort == 0 || destinationPort == 0) {
                in.skipBytes(header.end());
                context.pipeline().remove(HAProxyMessageDecoder.class);
                out.add(new HAProxyMessage(
                        HAProxyProtocolVersion.V1,
                        HAProxyCommand.PROXY,
                        HAProxyProxiedProtocol.valueOf(header.group(1)),
                        header.group(2),
                        header.group(3),
                        sourcePort,
                        destinationPort));
            }
        } else if (header.hitEnd() && length < MAX_HEADER_BYTES) {
            return;
        }
        context.pipeline().remove(this);
    }
}
