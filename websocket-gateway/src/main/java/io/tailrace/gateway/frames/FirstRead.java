// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.frames;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.ArrayList;
import java.util.List;

/**
 * Holds the first bytes of a WebSocket, which have its token and its subscriptions, until their turn in the {@link SetupQueue}. It then
 * leaves the pipeline. To the handlers behind it, the bytes merely arrive later.
 */
final class FirstRead extends ChannelInboundHandlerAdapter {

    private final SetupQueue queue;
    private final List<Object> held = new ArrayList<>(1);

    FirstRead(SetupQueue queue) {
        this.queue = queue;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object bytes) {
        held.add(bytes);
        if (held.size() == 1) {
            if (queue.isBusy()) {
                ctx.channel().config().setAutoRead(false);
            }
            queue.firstRead(() -> leave(ctx));
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        leave(ctx);
        ctx.fireChannelInactive();
    }

    private void leave(ChannelHandlerContext ctx) {
        if (!ctx.isRemoved()) {
            ctx.pipeline().remove(this);
            ctx.channel().config().setAutoRead(true); // first, as a frame may pause the socket
            held.forEach(ctx::fireChannelRead);
            ctx.fireChannelReadComplete();
        }
    }
}
