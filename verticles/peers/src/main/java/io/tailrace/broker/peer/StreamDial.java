// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import io.netty.channel.RecvByteBufAllocator;
import io.tailrace.broker.trust.NodeTls;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetSocket;
import java.io.IOException;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Opens a dedicated connection to another node's cluster port: it connects, authenticates, and requests a kind of
 * stream. After its response the peer sends nothing until the caller does, so no byte of the stream is lost here. Only
 * one event loop uses it.
 */
final class StreamDial {

    private final PeerSecret secret;
    private final NodeTls tls;
    private final PeerAddress to;
    private final Buffer request;
    private final RecvByteBufAllocator reads;
    private final Promise<NetSocket> made;
    private @Nullable NetSocket socket;
    private @Nullable OutboundHandshake introduction;
    private @Nullable PeerFrames frames;

    private StreamDial(
            PeerSecret secret,
            NodeTls tls,
            PeerAddress to,
            Buffer request,
            RecvByteBufAllocator reads,
            Promise<NetSocket> made) {
        this.secret = secret;
        this.tls = tls;
        this.to = to;
        this.request = request;
        this.reads = reads;
        this.made = made;
    }

    /**
     * @param request the kind of stream, and the bytes for its receiver
     * @param reads allocates the connection's read buffers
     * @return the connection, on the caller's event loop; the future fails on a timeout
     */
    static Future<NetSocket> open(
            Vertx vertx,
            NetClient client,
            PeerSecret secret,
            NodeTls tls,
            PeerAddress to,
            Buffer request,
            RecvByteBufAllocator reads,
            long timeoutMs) {
        ContextInternal context = (ContextInternal) vertx.getOrCreateContext();
        Promise<NetSocket> made = context.promise();
        StreamDial dial = new StreamDial(secret, tls, to, request, reads, made);
        // On the event loop: the other side sends first, and its greeting would be lost before a handler is set.
        context.runOnContext(any ->
                client.connect(to.port(), to.host()).onSuccess(dial::connected).onFailure(dial::fail));
        long timer =
                vertx.setTimer(timeoutMs, late -> dial.fail(new TimeoutException(to + " does not answer in time")));
        return made.future().onComplete(ended -> vertx.cancelTimer(timer));
    }

    private void connected(NetSocket dialled) {
        if (made.future().isComplete()) {
            PeerVerticle.close(dialled);
            return;
        }
        socket = dialled;
        // Netty reads this setting only once, before the first read.
        ((NetSocketInternal) dialled).channelHandlerContext().channel().config().setRecvByteBufAllocator(reads);
        introduction = new OutboundHandshake(secret, tls, dialled);
        PeerFrames taken = new PeerFrames(dialled, this::take);
        frames = taken;
        dialled.handler(taken);
        dialled.exceptionHandler(this::fail);
        dialled.closeHandler(closed -> fail(new IOException(to + " refuses this node; is the secret the same?")));
    }

    private void take(Buffer frame) {
        OutboundHandshake handshake = introduction;
        if (handshake == null) {
            answered(frame);
            return;
        }
        switch (handshake.take(frame)) {
            case IN_PROGRESS -> {}
            case DONE -> ask();
            case INVALID -> fail(new IOException(to + " is no node"));
            case WRONG_SECRET -> fail(new IOException(to + " does not know the cluster's secret"));
        }
    }

    private void ask() {
        introduction = null;
        if (frames != null && socket != null) {
            frames.trusted();
            PeerVerticle.send(socket, Buffer.buffer().appendLong(0), request);
        }
    }

    private void answered(Buffer frame) {
        if (frame.length() >= PeerVerticle.ANSWER_HEAD_BYTES && frame.getByte(Long.BYTES) == 0) {
            made.tryComplete(socket);
        } else {
            fail(new IOException(to + " does not take it: "
                    + frame.getBuffer(Math.min(frame.length(), PeerVerticle.ANSWER_HEAD_BYTES), frame.length())));
        }
    }

    private void fail(Throwable cause) {
        if (made.tryFail(cause) && socket != null) {
            PeerVerticle.close(socket);
        }
    }
}
