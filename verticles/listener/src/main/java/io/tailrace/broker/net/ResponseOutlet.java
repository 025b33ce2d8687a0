// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.stream.ChunkedWriteHandler;

/**
 * Writes encoded responses to a socket, and counts the bytes that the socket has not sent. One event loop uses it.
 *
 * <p>Each flush and each {@link #settle()} reports that memory to the node's {@link ResponseMemory}.
 *
 * <p>Netty does not count file regions, so this class counts responses with records itself.
 */
final class ResponseOutlet {

    /**
     * Under TLS, records are read into memory until the channel is unwritable. A paused consumer holds that memory, so
     * the mark leaves room for just one chunk and its TLS headers.
     */
    private static final int MAX_CHUNKED_QUEUE_BYTES = FileParts.OpenChunks.CHUNK_BYTES + 4096;

    private final ChannelHandlerContext channel;
    private final int queuedBytes;
    private final ResponseMemory memory;
    private final boolean isBare;
    private final Runnable onDrained;
    private long recordResponseBytes;
    private long heldBytes;
    private long reportedBytes;
    private boolean unflushed;
    private boolean flushScheduled;

    /**
     * @param queuedBytes the size of unsent responses above which {@link #hasRoom()} returns false
     * @param isBare true without TLS and WebSocket, which both need a closing message
     * @param onDrained runs when a response with records has been written
     */
    ResponseOutlet(
            ChannelHandlerContext channel, int queuedBytes, ResponseMemory memory, boolean isBare, Runnable onDrained) {
        this.channel = channel;
        this.memory = memory;
        this.isBare = isBare;
        this.queuedBytes = queuedBytes;
        this.onDrained = onDrained;
        int highMark = channel.pipeline().get(ChunkedWriteHandler.class) == null
                ? queuedBytes
                : Math.min(queuedBytes, MAX_CHUNKED_QUEUE_BYTES);
        channel.channel().config().setWriteBufferWaterMark(new WriteBufferWaterMark(highMark / 2, highMark));
    }

    /** Returns true if the client reads fast enough for another response, and the node has memory for it. */
    boolean hasRoom() {
        return channel.channel().isWritable()
                && recordResponseBytes + heldBytes <= queuedBytes
                && memory.hasRoom()
                && (reportedBytes == 0 || memory.isAmple());
    }

    /** Counts a response that waits for earlier ones. Call {@link #write} or {@link #drop} later. */
    void hold(EncodedResponse response) {
        heldBytes += response.memoryBytes();
    }

    /** Releases a held response that will not be written. */
    void drop(EncodedResponse response) {
        heldBytes -= response.memoryBytes();
        response.release();
        response.releaseRecords();
    }

    /** Hands a response to the socket's queue; {@link #flush()} or {@link #flushSoon()} must follow. */
    void write(EncodedResponse response) {
        unflushed = true;
        heldBytes -= response.memoryBytes();
        int frameBytes = response.frameBytes();
        response.forEachPart(this::writePart);
        if (response.hasRecords()) {
            recordResponseBytes += frameBytes;
            // Writes complete in order, so all earlier parts have succeeded or failed when this one completes.
            ChannelFuture unused = channel.write(Unpooled.EMPTY_BUFFER).addListener(written -> {
                recordResponseBytes -= frameBytes;
                response.releaseRecords();
                onDrained.run();
            });
        }
    }

    /** Returns the bytes in memory that the socket has not sent yet. */
    long pendingBytes() {
        ChannelOutboundBuffer queue = channel.channel().unsafe().outboundBuffer();
        return queue == null ? 0 : queue.totalPendingWriteBytes();
    }

    void flush() {
        if (unflushed) {
            unflushed = false;
            channel.flush();
            settle();
        }
    }

    /** Reports the current memory use to the node. */
    void settle() {
        long now = heldBytes + pendingBytes();
        if (now != reportedBytes) {
            memory.change(now - reportedBytes);
            reportedBytes = now;
        }
    }

    /** Releases this connection's share of the response memory, after the channel has closed. */
    void close() {
        memory.change(-reportedBytes);
        reportedBytes = 0;
    }

    /** Flushes all responses and closes the outgoing direction. */
    void end() {
        flush();
        if (isBare && channel.channel() instanceof DuplexChannel duplex) {
            ChannelFuture unused = duplex.shutdownOutput();
        } else {
            // This bypasses Vert.x's close, which would wait for the peer's closing message.
            ChannelFuture unused = channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(written -> {
                ChannelFuture unusedToo = channel.close();
            });
        }
    }

    /** Writes one part. A failure reaches the pipeline's exception handler, which closes the connection. */
    private void writePart(Object part) {
        ChannelFuture unused = channel.write(part, channel.voidPromise());
    }

    /** Flushes after the tasks that wait on the event loop, so that responses that finish together leave together. */
    void flushSoon() {
        if (unflushed && !flushScheduled) {
            flushScheduled = true;
            channel.executor().execute(() -> {
                flushScheduled = false;
                flush();
            });
        }
    }
}
