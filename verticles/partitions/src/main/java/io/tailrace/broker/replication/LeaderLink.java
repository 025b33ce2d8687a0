// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.tailrace.broker.net.FrameReads;
import io.tailrace.cluster.bus.ReplicaMessage;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connection of one lane to one leader. It is opened at the first fetch and carries one fetch at a time. A fetch that times out
 * closes the connection, so responses need no correlation id. One event loop uses it.
 *
 * <p>A slow leader is not treated as dead. The timeout measures silence, so every byte that arrives restarts it. After
 * a timeout, the next one is longer. Otherwise a leader that always needs more time could never deliver a response.
 *
 * <p>On a slow network, the size limit of responses is lowered until each takes about a second to transfer. That bounds
 * the delay for all other partitions, which share the connection.
 */
final class LeaderLink {

    private static final Logger LOG = LoggerFactory.getLogger(LeaderLink.class);

    static final long DIAL_TIMEOUT_MS = 2_000;
    private static final long MIN_EXTRA_TIMEOUT_MS = 2_000;

    /**
     * The upper bound of the time that is added to the fetch timeout after repeated timeouts. It is the default of
     * Kafka's {@code replica.socket.timeout.ms}.
     */
    private static final long MAX_EXTRA_TIMEOUT_MS = 30_000;

    private static final long TARGET_TRANSFER_MS = 1_000;
    private static final int MIN_RESPONSE_BYTES = 64 << 10;

    /**
     * A connection is replaced after this many bytes, at which the JVM's TLS would change its keys. BoringSSL never does, and
     * AES-GCM loses its safety margin after about 360 GiB (RFC 8446, section 5.5).
     */
    static final long MAX_CONNECTION_BYTES = 128L << 30;

    private final Vertx vertx;
    private final ReplicaStreams streams;
    private final int leaderId;
    private final Lane lane;
    private final long maxConnectionBytes;
    private final List<ReplicaMessage> unsent = new ArrayList<>();
    private @Nullable Connection current;
    private @Nullable Promise<ReplicaTransport.Answer> inFlight;
    private boolean dialling;
    private boolean isClosed;
    private long timerId = -1;

    private long extraTimeoutMs;
    private int maxResponseBytes = ReplicaServerVerticle.MAX_BYTES / 4;

    /** The time at which the fetch was sent, or its response last made progress. */
    private long activeMs;

    /** The arrival time of the response's first byte, or -1. */
    private long firstByteMs = -1;

    LeaderLink(Vertx vertx, ReplicaStreams streams, int leaderId, Lane lane, long maxConnectionBytes) {
        this.maxConnectionBytes = maxConnectionBytes;
        this.lane = lane;
        this.vertx = vertx;
        this.streams = streams;
        this.leaderId = leaderId;
    }

    Future<ReplicaTransport.Answer> fetch(ReplicaMessage.Fetch request, long timeoutMs) {
        if (inFlight != null) {
            return Future.failedFuture(new IllegalStateException("a fetch is already in flight"));
        }
        Promise<ReplicaTransport.Answer> answer = ((ContextInternal) vertx.getOrCreateContext()).promise();
        inFlight = answer;
        activeMs = SteadyClock.nowMs();
        firstByteMs = -1;
        watch(timeoutMs + extraTimeoutMs);
        send(new ReplicaMessage.Fetch(
                request.followerId(),
                request.brokerEpoch(),
                request.maxWaitMs(),
                Math.min(request.maxBytes(), maxResponseBytes),
                request.number(),
                request.parts()));
        return answer.future();
    }

    private void watch(long timeoutMs) {
        timerId = vertx.setTimer(Math.max(1, activeMs + timeoutMs - SteadyClock.nowMs()), fired -> {
            if (SteadyClock.nowMs() - activeMs < timeoutMs) {
                watch(timeoutMs);
                return;
            }
            if (extraTimeoutMs > 0) {
                LOG.warn("node {} has not responded to repeated fetches, last for {} ms", leaderId, timeoutMs);
            }
            extraTimeoutMs = Math.clamp(2 * extraTimeoutMs, MIN_EXTRA_TIMEOUT_MS, MAX_EXTRA_TIMEOUT_MS);
            broken(new TimeoutException("node " + leaderId + " was silent for " + timeoutMs + " ms"));
        });
    }

    private void onResponse(int bytes) {
        extraTimeoutMs = extraTimeoutMs > MIN_EXTRA_TIMEOUT_MS ? extraTimeoutMs / 2 : 0;
        long transferMs = Math.max(1, activeMs - firstByteMs);
        // Adapt the size limit to the measured transfer rate. A small response that arrived quickly is ignored, because
        // it says nothing about the network's bandwidth.
        if (transferMs > TARGET_TRANSFER_MS || bytes >= maxResponseBytes / 4) {
            long maxBytes = Math.min(ReplicaServerVerticle.MAX_BYTES, 2L * maxResponseBytes);
            maxResponseBytes = (int) Math.clamp(bytes * TARGET_TRANSFER_MS / transferMs, MIN_RESPONSE_BYTES, maxBytes);
        }
    }

    /** Asks the leader to answer the waiting fetch at once. Does nothing if no fetch is in flight. */
    void release(ReplicaMessage.Release release) {
        if (inFlight != null) {
            send(release);
        }
    }

    /** Fails the fetch in flight, and closes the connection. The link cannot be used again. */
    void close() {
        isClosed = true;
        broken(new IOException("the lane is no longer used"));
    }

    private void send(ReplicaMessage message) {
        Connection open = current;
        if (open != null) {
            open.link.send(message);
        } else {
            unsent.add(message);
            dial();
        }
    }

    private void dial() {
        if (dialling) {
            return;
        }
        dialling = true;
        FrameReads reads = new FrameReads(this::target);
        streams.connect(leaderId, lane, reads, DIAL_TIMEOUT_MS).onComplete(done -> {
            dialling = false;
            if (done.succeeded()) {
                connected(done.result());
            } else {
                broken(done.cause());
            }
        });
    }

    private @Nullable ByteBuf target() {
        Connection open = current;
        return open == null ? null : open.link.target();
    }

    private void connected(ChannelHandlerContext stream) {
        Connection created = new Connection(stream);
        current = created;
        unsent.forEach(created.link::send);
        unsent.clear();
        if (isClosed) {
            close();
        }
    }

    /** One connection to the leader. Its events are ignored once it is no longer the current connection. */
    private final class Connection implements ReplicaLink.Owner {

        private final ReplicaLink link;
        private long receivedBytes;

        Connection(ChannelHandlerContext stream) {
            link = ReplicaLink.over(stream, this);
        }

        @Override
        public void take(ReplicaMessage message, ByteBuf frame) {
            Promise<ReplicaTransport.Answer> answer = inFlight;
            if (!isCurrent()) {
                frame.release();
            } else if (answer == null || !(message instanceof ReplicaMessage.Fetched fetched)) {
                frame.release();
                broken(new IOException("node " + leaderId + " sent an unexpected message"));
            } else {
                inFlight = null;
                vertx.cancelTimer(timerId);
                onResponse(frame.readableBytes());
                receivedBytes += frame.readableBytes();
                if (receivedBytes >= maxConnectionBytes) {
                    current = null; // the next fetch connects again
                    link.close();
                }
                answer.complete(new ReplicaTransport.Answer(fetched, frame::release));
            }
        }

        @Override
        public void received() {
            if (isCurrent()) {
                activeMs = SteadyClock.nowMs();
                firstByteMs = firstByteMs < 0 ? activeMs : firstByteMs;
            }
        }

        @Override
        public void closed() {
            if (isCurrent()) {
                broken(new IOException("node " + leaderId + " has closed the connection"));
            }
        }

        private boolean isCurrent() {
            return current == this;
        }
    }

    private void broken(Throwable cause) {
        Connection open = current;
        Promise<ReplicaTransport.Answer> answer = inFlight;
        current = null;
        inFlight = null;
        unsent.clear();
        vertx.cancelTimer(timerId);
        if (open != null) {
            open.link.close();
        }
        if (answer != null) {
            answer.fail(cause);
        }
    }
}
