// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.tailrace.broker.net.FrameAssembler;
import io.tailrace.cluster.bus.ReplicaCodec;
import io.tailrace.cluster.bus.ReplicaMessage;
import io.tailrace.protocol.MalformedFrameException;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection between two nodes that carries {@link ReplicaMessage}s: an int32 length, then {@link ReplicaCodec}'s
 * bytes.
 *
 * <p>The link is inserted before Vert.x's handler in the Netty pipeline, because that handler would copy each buffer to
 * the heap. Records go to the socket from the buffer that they were read into, and a received frame is assembled once
 * and not copied until it is in the log. Vert.x's handler still sees the end of each read, at which it flushes the
 * handshake. On an encrypted connection the link also precedes Netty's TLS handler, and uses {@link TlsRecords}
 * instead.
 *
 * <p>Confined to one event loop, except for the methods that are marked thread-safe.
 */
final class ReplicaLink extends ChannelInboundHandlerAdapter {

    /**
     * The receiver of this connection's messages and events: either the leader's or the follower's side of replication.
     */
    interface Owner {

        /** @param frame the buffer that holds the message's records; the owner must release it */
        void take(ReplicaMessage message, ByteBuf frame);

        /** Called when bytes have arrived, even if they complete no message. */
        default void received() {}

        /** Called once, when the connection has closed. */
        void closed();
    }

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaLink.class);

    /**
     * The frame size is practically unlimited, because a response must hold any batch that the leader has accepted from
     * a producer. This is safe because memory beyond {@link #MAX_USUAL_FRAME_BYTES} is allocated only as the bytes
     * arrive.
     */
    private static final int MAX_FRAME_BYTES = Integer.MAX_VALUE - Integer.BYTES;

    /** A frame of up to this size gets its whole buffer at once, because growing a buffer copies it. */
    private static final int MAX_USUAL_FRAME_BYTES = ReplicaServerVerticle.MAX_BYTES * 3 / 2;

    private static final int READ_BYTES = 256 * 1024;

    /**
     * A message of up to this size is copied into one buffer before it is encrypted. BoringSSL makes a TLS record of each
     * buffer, which costs both nodes more than copying a small batch.
     */
    private static final int MAX_JOINED_BYTES = 64 * 1024;

    private final Owner owner;
    private final ChannelHandlerContext vertxHandler;
    private final @Nullable SslHandler handshaken;
    private @Nullable TlsRecords tls;
    private @Nullable FrameAssembler frames;
    private boolean closed;

    private ReplicaLink(ChannelHandlerContext vertxHandler, @Nullable SslHandler handshaken, Owner owner) {
        this.vertxHandler = vertxHandler;
        this.handshaken = handshaken;
        this.owner = owner;
    }

    /**
     * Installs a link in the pipeline of an established connection. Call this on the connection's event loop. Neither
     * side may send anything between the handshake and this call.
     */
    static ReplicaLink over(ChannelHandlerContext last, Owner owner) {
        ChannelHandlerContext tls = last.pipeline().context(SslHandler.class);
        ReplicaLink link = new ReplicaLink(last, tls == null ? null : (SslHandler) tls.handler(), owner);
        last.pipeline().addBefore((tls == null ? last : tls).name(), "replica", link);
        return link;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext channel) {
        frames = FrameAssembler.trusting(MAX_USUAL_FRAME_BYTES);
        tls = handshaken == null ? null : new TlsRecords(handshaken.engine(), channel);
    }

    /**
     * Returns the buffer into which the socket should read next, or null to use a small default buffer. With TLS, a
     * large buffer is returned while a frame is incomplete, which saves read calls.
     */
    @Nullable
    ByteBuf target() {
        if (tls == null) {
            return frameTarget();
        }
        return frames != null && frames.isPartial() ? FrameAssembler.POOL.directBuffer(READ_BYTES) : null;
    }

    private @Nullable ByteBuf frameTarget() {
        return frames == null ? null : frames.target();
    }

    @Override
    public void channelRead(ChannelHandlerContext channel, Object message) throws SSLException {
        ByteBuf bytes = (ByteBuf) message;
        owner.received();
        if (tls == null) {
            read(channel, bytes);
            return;
        }
        try {
            if (!closed && !tls.read(bytes, this::frameTarget, plain -> read(channel, plain))) {
                close();
            }
        } finally {
            bytes.release();
        }
    }

    private void read(ChannelHandlerContext channel, ByteBuf bytes) {
        FrameAssembler open = frames;
        if (open == null) {
            bytes.release();
            return;
        }
        open.feed(bytes);
        try {
            ByteBuf frame = open.next(MAX_FRAME_BYTES);
            while (frame != null) {
                take(frame);
                frame = closed ? null : open.next(MAX_FRAME_BYTES);
            }
        } catch (MalformedFrameException | IllegalArgumentException malformed) {
            LOG.warn("{}: {}", channel.channel().remoteAddress(), malformed.getMessage());
            close();
        }
    }

    private void take(ByteBuf frame) {
        ReplicaMessage message;
        try {
            message = ReplicaCodec.decode(frame.nioBuffer());
        } catch (IllegalArgumentException malformed) {
            frame.release();
            throw malformed;
        }
        owner.take(message, frame);
    }

    /**
     * Does not pass this event on. Later handlers would react by flushing through Netty's TLS handler, which this link
     * bypasses, twice for each write. No flow control is needed, because only one fetch is in flight.
     */
    @Override
    public void channelWritabilityChanged(ChannelHandlerContext channel) {}

    @Override
    public void channelInactive(ChannelHandlerContext channel) {
        end();
        channel.fireChannelInactive();
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext channel) {
        end();
    }

    private void end() {
        FrameAssembler open = frames;
        if (open != null) {
            frames = null;
            closed = true;
            open.close();
            owner.closed();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext channel, Throwable failure) {
        closed = true;
        if (!(failure instanceof IOException)) {
            LOG.error("{}: the replication connection failed", channel.channel().remoteAddress(), failure);
        }
        close();
    }

    /** Sends a message without records. Thread-safe. */
    void send(ReplicaMessage message) {
        send(message, List.of(), false, () -> {});
    }

    /** Sends a response, and releases it when it is copied, or when the write has completed or failed. Thread-safe. */
    void send(ReplicaTransport.Answer answer) {
        List<ByteBuffer> records = new ArrayList<>();
        for (ReplicaMessage.Result result : answer.fetched().results()) {
            for (ByteBuffer buffer : result.buffers()) {
                if (buffer.hasRemaining()) {
                    records.add(buffer.duplicate());
                }
            }
        }
        send(answer.fetched(), records, answer.isBorrowed(), answer.release());
    }

    private void send(ReplicaMessage message, List<ByteBuffer> records, boolean isBorrowed, Runnable release) {
        vertxHandler.executor().execute(() -> {
            try {
                if (tls != null && ReplicaCodec.sizeBytes(message) <= MAX_JOINED_BYTES) {
                    writeEncrypted(tls, copy(message), List.of());
                } else if (tls != null) {
                    writeEncrypted(tls, head(message), records);
                } else if (isBorrowed) {
                    writeCopy(message);
                } else {
                    writePlain(head(message), records).addListener(done -> release.run());
                    return;
                }
            } catch (SSLException | RuntimeException | OutOfMemoryError failure) {
                exceptionCaught(vertxHandler, failure);
            }
            release.run();
        });
    }

    /** Returns the last write, which completes after all others. */
    private ChannelFuture writePlain(ByteBuf head, List<ByteBuffer> records) {
        ChannelFuture written = vertxHandler.write(head);
        for (ByteBuffer buffer : records) {
            written = vertxHandler.write(Unpooled.wrappedBuffer(buffer));
        }
        vertxHandler.flush();
        return written;
    }

    /** Sends a copy, because a follower that does not read would keep the original for as long as its connection lasts. */
    private void writeCopy(ReplicaMessage message) {
        ChannelFuture unused = vertxHandler.writeAndFlush(copy(message));
    }

    private static ByteBuf copy(ReplicaMessage message) {
        int bytes = ReplicaCodec.sizeBytes(message);
        ByteBuf copy = FrameAssembler.POOL.directBuffer(Integer.BYTES + bytes).writeInt(bytes);
        ReplicaCodec.encode(message, copy.nioBuffer(Integer.BYTES, bytes));
        return copy.writerIndex(Integer.BYTES + bytes);
    }

    private static void writeEncrypted(TlsRecords tls, ByteBuf head, List<ByteBuffer> records) throws SSLException {
        List<ByteBuffer> plain = new ArrayList<>(List.of(head.nioBuffer()));
        plain.addAll(records);
        try {
            tls.write(plain.toArray(ByteBuffer[]::new));
        } finally {
            head.release();
        }
    }

    private ByteBuf head(ReplicaMessage message) {
        int headBytes = ReplicaCodec.headBytes(message);
        ByteBuf head = vertxHandler.alloc().directBuffer(Integer.BYTES + headBytes);
        head.writeInt(ReplicaCodec.sizeBytes(message));
        ReplicaCodec.encodeHead(message, head.nioBuffer(Integer.BYTES, headBytes));
        return head.writerIndex(Integer.BYTES + headBytes);
    }

    /** Closes the connection. Thread-safe. */
    void close() {
        vertxHandler.executor().execute(() -> {
            closed = true;
            ChannelFuture unused = vertxHandler.close();
        });
    }

    /** Runs a task on the connection's event loop. Thread-safe. */
    Future<Void> run(Runnable task) {
        Promise<Void> done = Promise.promise();
        vertxHandler.executor().execute(() -> {
            task.run();
            done.complete();
        });
        return done.future();
    }
}
