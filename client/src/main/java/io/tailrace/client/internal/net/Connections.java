// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import io.tailrace.client.ClientOptions;
import io.tailrace.client.internal.runtime.ClientTrouble;
import io.tailrace.client.internal.runtime.Retries;
import io.tailrace.client.internal.runtime.VertxInternals;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.SocketAddress;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.errors.NetworkException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one connection for each broker and purpose ({@link Use}). Purposes are separated because a broker responds in
 * order, so a waiting fetch would delay all later requests. It runs only on the client's context.
 */
public final class Connections {

    /** The purpose of a connection, compared by identity. Each stream has its own use for its fetches. */
    public static final class Use {

        private final String name;
        private final boolean hasLocks;

        /** @param name the name in metrics */
        public Use(String name) {
            this(name, false);
        }

        /**
         * @param hasLocks true if the broker releases record locks when the connection closes, so that it must stay
         *     open while idle, and beyond its login
         */
        public Use(String name, boolean hasLocks) {
            this.name = name;
            this.hasLocks = hasLocks;
        }

        String name() {
            return name;
        }
    }

    public static final Use PRODUCE = new Use("produce");

    /** For requests that brokers do not delay: metadata, offsets and most group requests. */
    public static final Use ASK = new Use("ask");

    private static final Logger log = LoggerFactory.getLogger("io.tailrace.client.Connections");
    private static final int CONNECT_TIMEOUT_MS = 5_000;

    /**
     * A connection is closed after one to two of these periods without a request. Azure silently drops idle connections
     * after 240 s, and Kafka closes them after 10 minutes.
     */
    private static final long IDLE_MS = 100_000;

    /** The pause after a refused login that is retried. Each attempt costs the broker a password hash. */
    private static final long REFUSAL_PAUSE_MS = 1_000;

    private record Key(SocketAddress to, Use use) {}

    /** A connection, from the start of its setup until it has closed. */
    private final class Link {

        private final Key key;
        private final long startedMs = SteadyClock.nowMs();
        private final Promise<Connection> ready = Promise.promise();
        private @Nullable NetSocket socket;

        Link(Key key) {
            this.key = key;
        }

        Future<Connection> setUp(NetSocket connected) {
            socket = connected;
            if (ready.future().failed()) {
                internals.abort(connected);
                return ready.future();
            }
            return Connection.ready(
                    vertx,
                    internals,
                    connected,
                    options,
                    security,
                    key.to().toString(),
                    contact,
                    internals.requestsTo(
                            key.to(), options.clientId() + "-" + key.use().name()),
                    onWaiting);
        }

        long silenceMs(long nowMs) {
            return ready.future().succeeded() ? ready.future().result().silenceMs(nowMs) : nowMs - startedMs;
        }

        void abort(String reason) {
            if (ready.future().succeeded()) {
                ready.future().result().abort(reason);
            } else {
                ready.tryFail(new DisconnectException("no connection to " + key.to() + ": " + reason));
                if (socket != null) {
                    internals.abort(socket);
                }
            }
        }
    }

    private final Vertx vertx;
    private final VertxInternals internals;
    private final NetClientOptions tcp =
            new NetClientOptions().setConnectTimeout(CONNECT_TIMEOUT_MS).setTcpNoDelay(true);
    private @Nullable NetClient net;
    private final ClientOptions options;
    private final ConnectionSecurity security;
    private final long idleMs;
    private final FirstContact contact = new FirstContact();
    private final Map<Key, Future<Connection>> open = new HashMap<>();

    /** Unlike {@link #open}, this includes retired connections that wait for their last responses. */
    private final Set<Link> links = new HashSet<>();

    private Runnable onWaiting = () -> {};
    private Runnable onOutage = () -> {};
    private boolean hasLoggedIn;

    /** Describes the latest login if it was refused; otherwise null. */
    private @Nullable String refusedLogin;

    /** The brokers whose last connection attempt failed. */
    private final Set<SocketAddress> unreachable = new HashSet<>();

    private @Nullable Throwable end;

    public Connections(Vertx vertx, VertxInternals internals, ClientOptions options, ConnectionSecurity security) {
        this(vertx, internals, options, security, IDLE_MS);
    }

    Connections(
            Vertx vertx, VertxInternals internals, ClientOptions options, ConnectionSecurity security, long idleMs) {
        this.idleMs = idleMs;
        this.vertx = vertx;
        this.internals = internals;
        this.options = options;
        this.security = security;
        security.encrypt(tcp);
    }

    /** Sets the listener that is called when a connection begins to wait for its setup or for a response. */
    void onWaiting(Runnable listener) {
        onWaiting = listener;
    }

    /** Sets the listener that is called when a connection attempt fails while no connection is ready. */
    void onOutage(Runnable listener) {
        onOutage = listener;
    }

    @Nullable
    String refusedLogin() {
        return refusedLogin;
    }

    /** Returns true if a connection of this use is ready for requests. */
    boolean isReady(SocketAddress address, Use use) {
        Future<Connection> known = open.get(new Key(address, use));
        return known != null && known.succeeded();
    }

    /** Returns the longest current silence of each broker that owes a response, in milliseconds. */
    Map<SocketAddress, Long> silences(Use ignored) {
        long nowMs = SteadyClock.nowMs();
        Map<SocketAddress, Long> silences = new HashMap<>();
        for (Link link : links) {
            long ms = link.silenceMs(nowMs);
            if (ms >= 0 && link.key.use() != ignored) {
                silences.merge(link.key.to(), ms, Math::max);
            }
        }
        return silences;
    }

    /** Closes all connections to a broker, also those that are being set up. Their requests fail with a retriable error. */
    void abort(SocketAddress address, String reason) {
        open.keySet().removeIf(key -> key.to().equals(address));
        List<Link> aborted =
                links.stream().filter(link -> link.key.to().equals(address)).toList();
        aborted.forEach(links::remove);
        aborted.forEach(link -> link.abort(reason));
    }

    public Future<Connection> to(SocketAddress address, Use use) {
        if (end != null) {
            return Future.failedFuture(end);
        }
        Key key = new Key(address, use);
        Future<Connection> known = open.get(key);
        if (known != null) {
            return use.hasLocks ? known.compose(connection -> connection.withFreshLogin(security)) : known;
        }
        KafkaException misconfigured = contact.verdict(SteadyClock.nowMs());
        if (misconfigured != null) {
            return Future.failedFuture(ClientTrouble.mark(misconfigured));
        }
        if (net == null) {
            // Created here on the client's context, because Vert.x closes it with the context that creates it.
            net = vertx.createNetClient(tcp);
        }
        Link link = new Link(key);
        Future<Connection> connecting = link.ready.future();
        open.put(key, connecting);
        links.add(link);
        onWaiting.run();
        connecting
                .onSuccess(connection -> {
                    hasLoggedIn = true;
                    refusedLogin = null;
                    if (unreachable.remove(address)) {
                        log.info("{} can be reached again", address);
                    }
                    connection.closed().onComplete(gone -> {
                        open.remove(key, connecting);
                        links.remove(link);
                    });
                    if (!use.hasLocks) {
                        closeIdle(key, connecting, connection);
                    }
                    if (connection.loginMs() > 0 && !use.hasLocks) {
                        replaceBefore(connection.loginMs(), key, connecting, connection);
                    }
                })
                .onFailure(failure -> {
                    open.remove(key, connecting);
                    links.remove(link);
                    if (Retries.isRetriable(failure)) {
                        contact.failed(address.toString(), failure, SteadyClock.nowMs());
                    }
                    if (links.stream().noneMatch(other -> other.ready.future().succeeded())) {
                        onOutage.run();
                    }
                    if (end == null && unreachable.add(address)) {
                        log.warn("cannot reach {}: {}", address, failure.toString());
                    }
                });
        connect(vertx, net, address)
                .compose(link::setUp)
                .onSuccess(link.ready::tryComplete)
                .onFailure(failure -> setupFailed(link, failure));
        return connecting;
    }

    /** The brokers and a supplier never change a password at the same moment, so its refusal is retried. */
    private void setupFailed(Link link, Throwable failure) {
        if (failure instanceof AuthenticationException) {
            String refusal = "the login to " + link.key.to() + " has failed: " + failure.getMessage();
            refusedLogin = refusal;
            ClientTrouble.mark(failure);
            if (hasLoggedIn && security.hasSuppliedPasswords()) {
                vertx.setTimer(REFUSAL_PAUSE_MS, due -> link.ready.tryFail(new NetworkException(refusal, failure)));
                return;
            }
        }
        link.ready.tryFail(failure);
    }

    /** Tries each address of a host name in turn: the first may belong to a broker that is down. */
    private static Future<NetSocket> connect(Vertx vertx, NetClient net, SocketAddress to) {
        return net.connect(to).recover(refused -> vertx.executeBlocking(() -> InetAddress.getAllByName(to.host()))
                .recover(unknown -> Future.failedFuture(refused))
                .compose(all -> all.length < 2
                        ? Future.failedFuture(refused)
                        : connect(net, to.port(), List.of(all).iterator(), refused)));
    }

    static Future<NetSocket> connect(NetClient net, int port, Iterator<InetAddress> addresses, Throwable refused) {
        return addresses.hasNext()
                ? net.connect(SocketAddress.inetSocketAddress(new InetSocketAddress(addresses.next(), port)))
                        .recover(again -> connect(net, port, addresses, refused))
                : Future.failedFuture(refused);
    }

    /** Replaces a connection before its login expires, because the broker would close it then. */
    private void replaceBefore(long endMs, Key key, Future<Connection> connecting, Connection connection) {
        long timer = vertx.setTimer(Math.max(1, endMs * 8 / 10), due -> {
            open.remove(key, connecting);
            connection.retire();
        });
        connection.closed().onComplete(gone -> vertx.cancelTimer(timer));
    }

    /**
     * Closes a connection when it is idle. If a firewall dropped it first, the next request would wait for its whole
     * timeout.
     */
    private void closeIdle(Key key, Future<Connection> connecting, Connection connection) {
        long timer = vertx.setPeriodic(idleMs, due -> {
            if (connection.isIdle()) {
                open.remove(key, connecting);
                connection.retire();
            }
        });
        connection.closed().onComplete(gone -> vertx.cancelTimer(timer));
    }

    /** Closes all connections of a use. */
    void release(Use use) {
        for (Map.Entry<Key, Future<Connection>> key : List.copyOf(open.entrySet())) {
            if (key.getKey().use() == use) {
                open.remove(key.getKey());
                key.getValue().onSuccess(Connection::close);
            }
        }
    }

    /** Closes all connections, and rejects new ones with the cause. */
    public Future<Void> end(Throwable cause) {
        end = cause;
        List.copyOf(open.values()).forEach(key -> key.onSuccess(Connection::close));
        return net == null ? Future.succeededFuture() : net.close();
    }
}
