// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoop;
import io.netty.channel.RecvByteBufAllocator;
import io.tailrace.broker.trust.NodeTls;
import io.tailrace.protocol.health.ProblemCode;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.NetSocket;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The cluster port of this node: it serves requests of other nodes and sends its own. Two nodes have one connection for each
 * direction, opened when first needed. A connection carries any number of requests, answered in any order.
 *
 * <p>When a connection fails, its open requests fail, and the next request connects again. Retrying is up to the caller.
 * A silent connection counts as failed, because after a network outage TCP may wait minutes before it retransmits.
 */
public final class PeerVerticle extends VerticleBase {

    /** The request kind of a greeting. Kinds 0 to 9 are reserved for Raft. */
    public static final int HELLO = 10;

    public static final int JOIN = 11;

    /** The request kind that turns a connection into a replication stream. */
    public static final int REPLICA = 12;

    /** The request kind that turns a connection into the stream of one relayed client. */
    public static final int RELAY = 13;

    /** The request kind that asks for a node's number of shards. */
    public static final int SHARD_COUNT = 14;

    /** The request kind that turns a connection into one of several replication streams from a follower. */
    public static final int REPLICA_LANE = 15;

    /** The request kind that turns a connection into a stream of pings. */
    static final int PINGS = 16;

    /** The request kind that asks for a node's release ({@link PeerReleases}). */
    static final int RELEASE = 17;

    /** The request kind of a {@link TicketExchange}. It is neither sent nor answered on a plain connection. */
    static final int TICKET_SECRETS = 18;

    /** The size of a response header: correlation id and status. */
    static final int ANSWER_HEAD_BYTES = 9;

    private static final Logger LOG = LoggerFactory.getLogger(PeerVerticle.class);

    private static final int CONNECT_TIMEOUT_MS = 2_000;

    /** A connection is closed if its oldest request times out, and it has given no response for this long. */
    static final long MAX_SILENCE_MS = 2_000;

    private static final int REFUSAL_TRIES = 3;
    private static final long REFUSAL_RETRY_MS = 30;

    /** The maximum number of requests in flight to one node. Further ones fail at once. */
    private static final int MAX_IN_FLIGHT = 256;

    private final PeerAddress bound;
    private final PeerSecret secret;
    private final NodeTls tls;
    private final Map<Integer, Function<Buffer, Future<Buffer>>> served = new ConcurrentHashMap<>();
    private final Map<Integer, BiConsumer<NetSocket, Buffer>> streams = new ConcurrentHashMap<>();
    private final Map<PeerAddress, Link> links = new HashMap<>();
    private final SecretMismatches mismatches = new SecretMismatches();
    private @Nullable NetServer server;
    private volatile @Nullable NetClient client;
    private volatile Consumer<PeerAddress> onLeft = nobody -> {};
    private volatile Runnable onCallerLeft = () -> {};

    public PeerVerticle(PeerAddress bound, PeerSecret secret, NodeTls tls) {
        this.bound = bound;
        this.secret = secret;
        this.tls = tls;
    }

    @Override
    public Future<?> start() {
        NetClientOptions outgoing =
                new NetClientOptions().setConnectTimeout(CONNECT_TIMEOUT_MS).setTcpNoDelay(true);
        NetServerOptions incoming = new NetServerOptions().setTcpNoDelay(true);
        if (tls.isOn()) {
            outgoing.setSslEngineOptions(tls.client().toEngineOptions());
            incoming.setSslEngineOptions(tls.server().toEngineOptions());
        }
        client = vertx.createNetClient(outgoing);
        NetServer listening = vertx.createNetServer(incoming).connectHandler(this::accepted);
        server = listening;
        return listening.listen(bound.port(), bound.host());
    }

    @Override
    public Future<?> stop() {
        links.values().forEach(link -> link.broken("this node stops", null));
        return server == null ? Future.succeededFuture() : server.close();
    }

    /**
     * Registers the handler for one kind of request. It runs on an event loop and must not block. If its future fails,
     * the sender gets the failure's message.
     */
    public void serve(int kind, Function<Buffer, Future<Buffer>> handler) {
        served.put(kind, handler);
    }

    /**
     * Registers the receiver of connections that request a stream of this kind. The peer sends first.
     *
     * @param taker called on an event loop; it owns the connection from then on
     */
    public void serveStreams(int kind, Consumer<NetSocket> taker) {
        serveStreams(kind, (socket, request) -> taker.accept(socket));
    }

    /** Like {@link #serveStreams(int, Consumer)}, but the receiver also gets the bytes of the request. */
    public void serveStreams(int kind, BiConsumer<NetSocket, Buffer> taker) {
        streams.put(kind, taker);
    }

    /**
     * Reports each connection that has ended, since its node may have ended too. On an event loop.
     *
     * @param left receives the address of an outgoing connection that has ended
     * @param callerLeft called when an incoming connection has ended
     */
    public void onEnds(Consumer<PeerAddress> left, Runnable callerLeft) {
        onLeft = left;
        onCallerLeft = callerLeft;
    }

    /**
     * Checks whether a node's process has ended: its machine refuses connections to both this port and its bus port. A
     * firewall may block one of them. An ending process may still accept connections for a moment, so each port is
     * tried a few times.
     *
     * @return false also if the machine does not respond in time; the future never fails
     */
    public Future<Boolean> isGone(PeerAddress node) {
        Promise<Boolean> gone = Promise.promise();
        Thread.ofVirtual()
                .start(() ->
                        gone.complete(isRefused(node.host(), node.port()) && isRefused(node.host(), node.busPort())));
        return gone.future();
    }

    /** Only connects and sends nothing, so even a node that hangs counts as listening. */
    private static boolean isRefused(String host, int port) {
        for (int tries = 0; tries < REFUSAL_TRIES; tries++) {
            try (Socket socket = new Socket()) {
                socket.connect(new InetSocketAddress(host, port), CONNECT_TIMEOUT_MS);
                TimeUnit.MILLISECONDS.sleep(REFUSAL_RETRY_MS);
            } catch (IOException failure) {
                return isRefusal(failure);
            } catch (InterruptedException stopping) {
                Thread.currentThread().interrupt();
                return false;
            }
        }
        return false;
    }

    /**
     * Returns true if a connection was refused. It checks the type, because the message depends on the system's
     * language. Netty's connect timeout has that type too. The kernel's timeout is longer than ours, so it never
     * occurs.
     */
    static boolean isRefusal(Throwable failure) {
        for (Throwable it = failure; it != null; it = it.getCause()) {
            if (it instanceof ConnectException) {
                return !(it instanceof ConnectTimeoutException);
            }
        }
        return false;
    }

    /** Returns true if this node uses TLS with the nodes that support it. */
    public boolean encrypts() {
        return tls.isOn();
    }

    /** Returns the event loop of all incoming connections. Call this after the start. */
    public EventLoop eventLoop() {
        return ((ContextInternal) context).nettyEventLoop();
    }

    /** Returns a message if this node and others do not accept each other. Thread-safe. */
    public List<String> mismatches() {
        return mismatches.problems(SteadyClock.nowMs());
    }

    /** Refuses further streams of this kind. */
    public void endStreams(int kind) {
        streams.remove(kind);
    }

    /**
     * Opens a dedicated connection for a stream that the other node serves with {@link #serveStreams}.
     *
     * @param reads allocates the connection's read buffers
     * @return the connection, on the caller's event loop; the caller sends first. The future fails on a timeout
     */
    public Future<NetSocket> open(PeerAddress to, int kind, RecvByteBufAllocator reads, long timeoutMs) {
        return open(to, kind, Buffer.buffer(), reads, timeoutMs);
    }

    /** Opens a stream, and passes {@code request} to its receiver. */
    public Future<NetSocket> open(
            PeerAddress to, int kind, Buffer request, RecvByteBufAllocator reads, long timeoutMs) {
        NetClient dialler = client;
        return dialler == null
                ? Future.failedFuture("this node is starting itself")
                : StreamDial.open(
                        vertx,
                        dialler,
                        secret,
                        tls,
                        to,
                        Buffer.buffer().appendByte((byte) kind).appendBuffer(request),
                        reads,
                        timeoutMs);
    }

    /**
     * Sends a request to another node. Thread-safe.
     *
     * @return the response; the future fails on a timeout, or with the message of the other node's failure
     */
    public Future<Buffer> call(PeerAddress to, int kind, Buffer request, long timeoutMs) {
        Promise<Buffer> answer = Promise.promise();
        context.runOnContext(any -> links.computeIfAbsent(to, Link::new).send(kind, request, answer, timeoutMs));
        return answer.future();
    }

    private void accepted(NetSocket socket) {
        InboundHandshake.greet(
                vertx, secret, tls, socket, request -> answer(socket, request), () -> onCallerLeft.run());
    }

    private void answer(NetSocket socket, Buffer request) {
        if (request.length() < ANSWER_HEAD_BYTES) {
            close(socket);
            return;
        }
        Buffer correlation = request.getBuffer(0, 8);
        int kind = request.getUnsignedByte(8);
        if (!mayCarry(socket, kind)) {
            send(socket, correlation, Buffer.buffer().appendByte((byte) 1), Buffer.buffer("the request needs TLS"));
            return;
        }
        BiConsumer<NetSocket, Buffer> taker = streams.get(kind);
        if (taker != null) {
            send(socket, correlation, Buffer.buffer().appendByte((byte) 0));
            taker.accept(socket, request.getBuffer(ANSWER_HEAD_BYTES, request.length()));
            return;
        }
        Function<Buffer, Future<Buffer>> handler = served.get(kind);
        Future<Buffer> answered = handler == null
                ? Future.failedFuture("this node does not serve requests of kind " + kind + " yet")
                : handled(handler, request.getBuffer(9, request.length()));
        answered.onSuccess(bytes -> send(socket, correlation, Buffer.buffer().appendByte((byte) 0), bytes))
                .onFailure(failure -> send(
                        socket,
                        correlation,
                        Buffer.buffer().appendByte((byte) 1),
                        Buffer.buffer(String.valueOf(failure.getMessage()))));
    }

    private static boolean mayCarry(NetSocket socket, int kind) {
        return kind != TICKET_SECRETS || socket.isSsl();
    }

    private static Future<Buffer> handled(Function<Buffer, Future<Buffer>> handler, Buffer request) {
        try {
            return handler.apply(request);
        } catch (RuntimeException nonsense) {
            return Future.failedFuture(nonsense);
        }
    }

    static void send(NetSocket socket, Buffer... parts) {
        socket.write(PeerFrames.framed(parts)).onFailure(failure -> close(socket));
    }

    static void close(NetSocket socket) {
        socket.close().onFailure(failure -> LOG.debug("closing {}", socket.remoteAddress(), failure));
    }

    private record Waiting(int kind, Promise<Buffer> answer, long dueNanos) {}

    /** The outgoing connection to one node, and its requests in flight. Only the verticle's event loop uses it. */
    private final class Link {

        private final PeerAddress to;
        private final Map<Long, Waiting> waiting = new LinkedHashMap<>();
        private final Map<Long, Buffer> unsent = new LinkedHashMap<>();
        private @Nullable NetSocket socket;
        private boolean dialling;
        private boolean open;
        private long nextCorrelation;

        /** The time of the next timeout check. All requests share one timer, so a response need not cancel any. */
        private long alarmNanos;

        private boolean alarmed;

        /** The time of the first request that was written after the last response; null if there is none. */
        private @Nullable Long silentSinceNanos;

        Link(PeerAddress to) {
            this.to = to;
        }

        void send(int kind, Buffer request, Promise<Buffer> answer, long timeoutMs) {
            if (waiting.size() >= MAX_IN_FLIGHT) {
                answer.tryFail(new IOException(waiting.size() + " requests wait for " + to));
                return;
            }
            long correlation = nextCorrelation++;
            long dueNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
            waiting.put(correlation, new Waiting(kind, answer, dueNanos));
            alarm(dueNanos);
            Buffer frame =
                    PeerFrames.framed(Buffer.buffer().appendLong(correlation).appendByte((byte) kind), request);
            if (open && socket != null) {
                write(correlation, frame);
            } else {
                unsent.put(correlation, frame);
                dial();
            }
        }

        private void alarm(long dueNanos) {
            if (alarmed && alarmNanos - dueNanos <= 0) {
                return; // an earlier check is already scheduled
            }
            alarmed = true;
            alarmNanos = dueNanos;
            long delayMs = TimeUnit.NANOSECONDS.toMillis(dueNanos - System.nanoTime());
            vertx.setTimer(Math.max(1, delayMs + 1), rang -> {
                if (alarmNanos == dueNanos) {
                    alarmed = false;
                    expireRequests();
                }
            });
        }

        private void expireRequests() {
            long nowNanos = System.nanoTime();
            List<Promise<Buffer>> late = new ArrayList<>();
            long nextNanos = Long.MAX_VALUE;
            // A later request may only be waiting behind a large one on a slow link.
            boolean isOldestLate =
                    !waiting.isEmpty() && waiting.values().iterator().next().dueNanos() - nowNanos <= 0;
            for (Iterator<Map.Entry<Long, Waiting>> all = waiting.entrySet().iterator(); all.hasNext(); ) {
                Map.Entry<Long, Waiting> it = all.next();
                long leftNanos = it.getValue().dueNanos() - nowNanos;
                if (leftNanos <= 0) {
                    late.add(it.getValue().answer());
                    unsent.remove(it.getKey());
                    all.remove();
                } else {
                    nextNanos = Math.min(nextNanos, leftNanos);
                }
            }
            if (isOldestLate
                    && silentSinceNanos != null
                    && nowNanos - silentSinceNanos >= TimeUnit.MILLISECONDS.toNanos(MAX_SILENCE_MS)) {
                broken(to + " has stopped responding", null);
            } else if (!waiting.isEmpty()) {
                alarm(nowNanos + nextNanos);
            }
            late.forEach(answer -> answer.tryFail(new TimeoutException(to + " does not answer in time")));
        }

        private void dial() {
            NetClient dialler = client;
            if (dialling || dialler == null) {
                return;
            }
            dialling = true;
            dialler.connect(to.port(), to.host()).onSuccess(this::connected).onFailure(failure -> {
                mismatches.clear(to);
                broken("cannot reach " + to + ": " + failure.getMessage(), failure);
            });
        }

        private void connected(NetSocket made) {
            socket = made;
            long startMs = SteadyClock.nowMs();
            long handshake = vertx.setTimer(
                    NodeTls.HANDSHAKE_TIMEOUT_MS, any -> broken(to + " does not finish the handshake in time", null));
            OutboundHandshake introduction = new OutboundHandshake(secret, tls, made);
            PeerFrames[] frames = new PeerFrames[1];
            frames[0] = new PeerFrames(made, frame -> {
                if (socket != made) {
                    return; // a late response on a connection that was given up
                }
                if (open) {
                    answered(frame);
                    return;
                }
                switch (introduction.take(frame)) {
                    case IN_PROGRESS -> {}
                    case DONE -> {
                        vertx.cancelTimer(handshake);
                        mismatches.clear(to);
                        open = true;
                        dialling = false;
                        frames[0].trusted();
                        unsent.forEach(this::write);
                        unsent.clear();
                    }
                    case INVALID -> close(made);
                    case WRONG_SECRET -> {
                        LOG.atLevel(tls.refusalLevel()).log("{} does not know the cluster's secret", to);
                        close(made);
                    }
                }
            });
            made.handler(frames[0]);
            made.exceptionHandler(failure -> close(made));
            made.closeHandler(any -> {
                vertx.cancelTimer(handshake);
                if (socket == made) {
                    boolean wasOpen = open;
                    // A late end may be the other node's timeout, which says nothing about the secret.
                    if (!wasOpen && SteadyClock.nowMs() - startMs < NodeTls.HANDSHAKE_TIMEOUT_MS / 2) {
                        introduction.mismatch().ifPresent(this::refused);
                    }
                    broken(
                            wasOpen
                                    ? to + " has closed the connection"
                                    : to + " refuses this node; is the secret the same?",
                            null);
                    if (wasOpen) {
                        onLeft.accept(to);
                    }
                }
            });
        }

        /** A node that cannot join has no status yet, so its log must name the cause too. */
        private void refused(String cause) {
            if (mismatches.failed(to, cause, SteadyClock.nowMs())) {
                ProblemCode code = ProblemCode.SECRET_MISMATCH;
                LOG.warn(
                        "{}: the node at {} {}. {}",
                        code.code(),
                        to,
                        cause,
                        code.inCluster(cause).remedy());
            }
        }

        private void write(long correlation, Buffer frame) {
            NetSocket to = socket;
            Waiting asked = waiting.get(correlation);
            if (to != null && asked != null) {
                if (!mayCarry(to, asked.kind())) {
                    waiting.remove(correlation);
                    asked.answer().tryFail(new IOException("the connection to " + this.to + " is not encrypted"));
                    return;
                }
                if (silentSinceNanos == null) {
                    silentSinceNanos = System.nanoTime();
                }
                to.write(frame).onFailure(failure -> close(to));
            }
        }

        private void answered(Buffer frame) {
            silentSinceNanos = null;
            if (frame.length() < 9) {
                broken(to + " sent a malformed response", null);
                return;
            }
            Waiting asked = waiting.remove(frame.getLong(0));
            if (asked == null) {
                return; // too late: the caller has timed out
            }
            Promise<Buffer> answer = asked.answer();
            Buffer bytes = frame.getBuffer(9, frame.length());
            if (frame.getByte(8) == 0) {
                answer.tryComplete(bytes);
            } else {
                answer.tryFail(new IOException(to + ": " + bytes));
            }
        }

        private void broken(String why, @Nullable Throwable cause) {
            NetSocket old = socket;
            socket = null;
            open = false;
            dialling = false;
            silentSinceNanos = null;
            unsent.clear();
            List<Waiting> lost = List.copyOf(waiting.values());
            waiting.clear();
            if (old != null) {
                close(old);
            }
            lost.forEach(it -> it.answer().tryFail(new IOException(why, cause)));
        }
    }
}
