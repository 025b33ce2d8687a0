// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.HttpConfig;
import io.tailrace.broker.config.TlsConfig;
import io.tailrace.broker.metrics.TlsMeters;
import io.tailrace.broker.net.LogLimiter;
import io.tailrace.broker.tls.FailedHandshakes;
import io.tailrace.broker.tls.TlsContext;
import io.tailrace.broker.trust.NodeTls;
import io.tailrace.protocol.health.Problem;
import io.tailrace.protocol.time.SteadyClock;
import io.tailrace.protocol.tls.TlsStores;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the TLS context of each port, and keeps it in step with the configuration and its files.
 *
 * <p>It polls the files' content instead of using system notifications, which also works for links and network volumes.
 * Thread-safe.
 */
final class CertificateWatch {

    private static final Logger LOG = LoggerFactory.getLogger(CertificateWatch.class);
    private static final long INTERVAL_MS = 1_000;
    private static final int LINES_PER_MINUTE = 10;
    private static final String CLUSTER_PORT = "the cluster port";

    private record Watched(TlsContext context, PortCertificates certificates, Supplier<Optional<TlsPort>> wanted) {}

    private final Supplier<BrokerConfig> config;
    private final InstantSource clock;
    private final TlsMeters meters;
    private final Map<String, Watched> ports = new ConcurrentSkipListMap<>();
    private final AtomicBoolean watching = new AtomicBoolean();

    CertificateWatch(Supplier<BrokerConfig> config, InstantSource clock, MeterRegistry registry) {
        this.config = config;
        this.clock = clock;
        this.meters = new TlsMeters(registry, () -> ports.values().stream()
                .flatMap(it -> it.certificates.expiry().stream())
                .min(Comparator.naturalOrder()));
    }

    /**
     * Rejects stores with which every handshake fails. Only the node that begins a cluster does that. Any other may
     * serve clients at other ports, so it starts, and reports a problem.
     */
    static void checkFirstStart(BrokerConfig config) throws IOException {
        for (Map.Entry<String, TlsConfig> port : config.security().tls().entrySet()) {
            Optional<String> lack = port.getValue().lack();
            if (lack.isPresent()) {
                throw new IOException(nameOf(port.getKey()) + " cannot encrypt: " + lack.get());
            }
        }
    }

    private static String nameOf(String listener) {
        return listener.equals(HttpConfig.WEB_SOCKET) ? "the HTTP port" : "listener " + listener;
    }

    /** Returns a listener's context, which the caller must load, or empty if it does not encrypt. It does not block. */
    Optional<TlsContext> context(String listener, TlsContext.Role role) {
        return tlsOf(listener).map(first -> ports.computeIfAbsent(nameOf(listener), name -> {
                    LogLimiter lines = new LogLimiter(LINES_PER_MINUTE, 60_000);
                    TlsContext context = new TlsContext(name, role, first.toSettings())
                            .reportTo(new FailedHandshakes(
                                    name, meters::handshakeFailed, () -> lines.allows(SteadyClock.nowMs())));
                    Function<TlsConfig, TlsPort> port =
                            tls -> new TlsPort.ForClients(context, tls.toSettings(), tls.stores());
                    return new Watched(context, certificates(name, port.apply(first)), () -> tlsOf(listener)
                            .map(port));
                })
                .context);
    }

    private Optional<TlsConfig> tlsOf(String listener) {
        return Optional.ofNullable(config.get().security().tls().get(listener));
    }

    /** Watches the cluster ports, which were created with {@code stores}. They log their failed handshakes themselves. */
    void add(NodeTls tls, TlsStores stores) {
        ports.put(
                CLUSTER_PORT,
                new Watched(
                        tls.server().reportTo(new FailedHandshakes(CLUSTER_PORT, meters::handshakeFailed, () -> false)),
                        certificates(CLUSTER_PORT, new TlsPort.ForNodes(tls, stores)),
                        () -> Optional.of(new TlsPort.ForNodes(
                                tls, config.get().cluster().tls().certificates()))));
    }

    private PortCertificates certificates(String name, TlsPort port) {
        return new PortCertificates(config.get().node().id(), name, port);
    }

    /** Polls until Vert.x is closed. No timer runs while there is no certificate; a configuration change restarts it. */
    Future<?> start(Vertx vertx, LiveConfig live) {
        live.onChange(changed -> {
            poll();
            watch(vertx);
        });
        watch(vertx);
        return hasCertificates() ? vertx.executeBlocking(Executors.callable(this::report)) : Future.succeededFuture();
    }

    private void watch(Vertx vertx) {
        if (hasCertificates() && watching.compareAndSet(false, true)) {
            schedulePoll(vertx);
        }
    }

    private void schedulePoll(Vertx vertx) {
        vertx.setTimer(INTERVAL_MS, due -> vertx.executeBlocking(Executors.callable(this::poll), false)
                .onComplete(any -> {
                    watching.set(false);
                    watch(vertx);
                }));
    }

    private boolean hasCertificates() {
        TlsStores ofNodes = config.get().cluster().tls().certificates();
        return !config.get().security().tls().isEmpty()
                || ofNodes.keys().isPresent()
                || ofNodes.trusted().isPresent();
    }

    private synchronized void report() {
        ports.values().forEach(it -> it.certificates.report(clock.instant()));
    }

    /** Lets each port compare its files with those in use. It blocks. */
    synchronized void poll() {
        ports.forEach((name, port) -> {
            try {
                port.wanted
                        .get()
                        .ifPresentOrElse(it -> port.certificates.poll(it, clock.instant()), () -> ports.remove(name));
            } catch (RuntimeException e) {
                LOG.error("could not check whether the certificates of {} changed", name, e);
            }
        });
    }

    List<Problem> problems() {
        return ports.values().stream()
                .flatMap(it -> it.certificates.problems().stream())
                .toList();
    }
}
