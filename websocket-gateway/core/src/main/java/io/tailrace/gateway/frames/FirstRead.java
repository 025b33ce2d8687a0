// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.frames;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.ArrayList;
import java.util.List;

/**
 * A Netty handler that holds back the first bytes from a new WebSocket until the {@link SetupQueue} admits them,
 * because checking the token and opening the subscriptions in them is expensive. It then removes itself from the
 * pipeline. To the handlers after it, the bytes merely arrive later.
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
            // Resume reading before passing the held bytes on, because handling them may pause the socket again.
            ctx.channel().config().setAutoRead(true);
            held.forEach(ctx::fireChannelRead);
            ctx.fireChannelReadComplete();
        }
    }
}
