// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.broker.access.Gatekeeper;
import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.ListenerAddress;
import io.tailrace.broker.net.KafkaListener;
import io.tailrace.broker.net.ListenerDependencies;
import io.tailrace.broker.request.ApiRegistry;
import io.tailrace.broker.tls.TlsContext;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The listeners for Kafka clients: those of {@code listeners} at the start, and later those that are set at run time. A
 * change opens the new addresses, registers them with the cluster, and then closes the old ones after their open
 * requests.
 *
 * <p>Thread-safe. Changes are applied one at a time.
 */
final class KafkaListeners {

    private static final Logger LOG = LoggerFactory.getLogger(KafkaListeners.class);

    /** The delay before a failed change is retried, such as after a busy port or an unreachable controller. */
    private static final long RETRY_MS = 30_000;

    private final Vertx vertx;
    private final LiveConfig live;
    private final Gatekeeper gatekeeper;
    private final CertificateWatch certificates;
    private final ApiRegistry apis;
    private final ListenerDependencies deps;
    private final NodeRelays relays;
    private final Function<List<ListenerAddress>, Future<?>> announce;
    private final Map<ListenerAddress, Open> open = new LinkedHashMap<>();

    /** The newest listener of each name. One that has been closed refuses relayed clients. */
    private final Map<String, KafkaListener> byName = new ConcurrentHashMap<>();

    private Future<?> settled = Future.succeededFuture();
    private boolean closed;

    private record Open(KafkaListener listener, int port) {}

    /** @param announce registers this node's addresses with the cluster */
    KafkaListeners(
            Vertx vertx,
            LiveConfig live,
            Gatekeeper gatekeeper,
            CertificateWatch certificates,
            ApiRegistry apis,
            ListenerDependencies deps,
            NodeRelays relays,
            Function<List<ListenerAddress>, Future<?>> announce) {
        this.vertx = vertx;
        this.live = live;
        this.gatekeeper = gatekeeper;
        this.certificates = certificates;
        this.apis = apis;
        this.deps = deps;
        this.relays = relays;
        this.announce = announce;
    }

    /** Opens the initial listeners. Fails if an address cannot be bound. */
    Future<?> listen(List<ListenerAddress> atStart) {
        Future<?> listening = open(atStart);
        return listening.onSuccess(any -> {
            relays.serve(this::find);
            live.onChange(this::follow);
            follow(live.get());
        });
    }

    private synchronized void follow(BrokerConfig config) {
        List<ListenerAddress> wanted = config.listeners().bound();
        settled = settled.otherwiseEmpty().compose(any -> change(wanted)).onFailure(failure -> {
            LOG.error("listeners={} could not be opened; trying again in {} ms", wanted, RETRY_MS, failure);
            vertx.setTimer(RETRY_MS, rang -> follow(live.get()));
        });
    }

    private Future<?> change(List<ListenerAddress> wanted) {
        List<ListenerAddress> old = addresses();
        List<ListenerAddress> added =
                wanted.stream().filter(it -> !old.contains(it)).toList();
        List<ListenerAddress> removed =
                old.stream().filter(it -> !wanted.contains(it)).toList();
        if (added.isEmpty() && removed.isEmpty() || isClosed()) {
            return Future.succeededFuture();
        }
        LOG.info("listeners change: opens={} closes={}", added, removed);
        List<ListenerAddress> waiting = added.stream()
                .filter(it -> ListenerChangeValidator.sharesPort(it, removed))
                .toList();
        return open(added.stream().filter(it -> !waiting.contains(it)).toList())
                .compose(any -> announce.apply(wanted))
                .compose(any -> close(removed))
                .compose(any -> open(waiting));
    }

    private Future<?> open(List<ListenerAddress> addresses) {
        return Future.join(addresses.stream().map(this::open).toList());
    }

    private Future<Integer> open(ListenerAddress address) {
        KafkaListener listener = new KafkaListener(
                vertx,
                ListenerSettings.of(address, live.get())
                        .with(certificates.context(address.name(), TlsContext.Role.SERVER)),
                apis,
                deps.with(new ConfiguredAdmission(live, gatekeeper.admission(address)))
                        .with(gatekeeper.authenticators(address)),
                relays.routing(address.name()));
        return listener.listen()
                .recover(failure -> Future.failedFuture(new IOException(
                        "listeners: cannot listen on " + address + ": " + failure.getMessage(), failure)))
                .onSuccess(port -> opened(address, new Open(listener, port)));
    }

    private synchronized void opened(ListenerAddress address, Open listener) {
        open.put(address, listener);
        byName.put(address.name(), listener.listener);
    }

    private synchronized Future<Void> close(List<ListenerAddress> addresses) {
        List<Future<Void>> closing = addresses.stream()
                .map(open::remove)
                .map(it -> it == null ? Future.<Void>succeededFuture() : it.listener.close())
                .toList();
        return Future.join(closing).mapEmpty();
    }

    /** Takes no lock, because the cluster port's event loop calls it. */
    private Optional<KafkaListener> find(String name) {
        return Optional.ofNullable(byName.get(name));
    }

    private synchronized List<ListenerAddress> addresses() {
        return List.copyOf(open.keySet());
    }

    private synchronized boolean isClosed() {
        return closed;
    }

    /** Returns the bound ports by listener name. */
    synchronized Map<String, Integer> ports() {
        Map<String, Integer> ports = new LinkedHashMap<>();
        open.forEach((address, it) -> ports.put(address.name(), it.port));
        return ports;
    }

    /** Closes all listeners after their requests in flight are answered. */
    Future<Void> close() {
        synchronized (this) {
            closed = true;
        }
        return close(addresses());
    }
}
