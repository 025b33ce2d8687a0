// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import com.hazelcast.config.Config;
import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.ClusterConfig;
import io.tailrace.broker.membership.HazelcastMembership;
import io.tailrace.broker.membership.MembershipConfig;
import io.tailrace.broker.peer.DirectMembership;
import io.tailrace.broker.peer.NodeEndpoints;
import io.tailrace.broker.peer.PeerAddress;
import io.tailrace.broker.peer.PeerSecret;
import io.tailrace.broker.time.Workers;
import io.tailrace.broker.trust.AcceptingTransport;
import io.tailrace.broker.trust.BusTransport;
import io.tailrace.broker.trust.NodeTls;
import io.tailrace.broker.trust.OlderNodes;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.eventbus.EventBusOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.internal.VertxBootstrap;
import io.vertx.core.transport.Transport;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;

/** Creates the broker's Vert.x instance, either standalone or with a clustered event bus. */
final class VertxSettings {

    /**
     * The blocked-worker warning threshold. It is high because shards may wait for the disk, and only hangs should be
     * reported.
     */
    private static final long WORKER_WARNING_S = 30;

    /** The connect timeout of the event bus. */
    private static final int BUS_CONNECT_TIMEOUT_MS = 2_000;

    /** Linux closes a connection of the bus whose bytes stay unacknowledged for this long. */
    private static final int BUS_TCP_USER_TIMEOUT_MS = 3_000;

    /**
     * The interval of the bus's pings, and the timeout of a pong. A pong waits behind all earlier messages, and a late one
     * closes the connection. So pings are rare and patient where the kernel detects silence.
     */
    private static final long BUS_PING_MS =
            Transport.EPOLL != null && Transport.EPOLL.available() ? 20_000 : BUS_TCP_USER_TIMEOUT_MS;

    private VertxSettings() {}

    static Vertx create(BrokerConfig node) {
        return bootstrap(options(), ProxiedHttp.wrap(Optional.empty(), node))
                .init()
                .vertx();
    }

    /** The public builder of Vert.x cannot replace the worker pools, which lose tasks if the system refuses a thread. */
    private static VertxBootstrap bootstrap(VertxOptions options, Optional<Transport> transport) {
        return VertxBootstrap.create()
                .options(options)
                .transport(transport.orElseGet(AcceptingTransport::best).implementation())
                .threadFactory(new ReportingThreadFactory(VertxSettings::logUnhandled))
                .executorServiceFactory((factory, threads, maxThreads) -> Workers.fixed(maxThreads, factory));
    }

    /** Uses a Vert.x logger, so that {@code LibraryChatter} hides the tasks that executors reject during shutdown. */
    private static void logUnhandled(Throwable failure) {
        LoggerFactory.getLogger(Future.class).error("Unhandled exception", failure);
    }

    /**
     * @param tls the TLS settings for connections between nodes
     */
    static Future<Vertx> createClustered(BrokerConfig node, NodeTls tls) {
        int nodeId = node.node().id();
        ClusterConfig config = node.cluster();
        PeerAddress bound = config.listener().orElseThrow();
        PeerAddress advertised = config.advertised().orElseThrow();
        Supplier<Config> membership = () -> HazelcastMembership.configure(new MembershipConfig(
                nodeId,
                "tailrace-" + new PeerSecret(config.secret()).derivedName("membership"),
                bound.host(),
                advertised.host(),
                bound.membershipPort(),
                config.bootstrap().stream()
                        .map(it -> it.host() + ":" + it.membershipPort())
                        .toList()));
        VertxOptions options = options()
                .setEventBusOptions(new EventBusOptions()
                        .setHost(bound.host())
                        .setPort(bound.busPort())
                        .setClusterPublicHost(advertised.host())
                        .setClusterPublicPort(bound.busPort())
                        .setConnectTimeout(BUS_CONNECT_TIMEOUT_MS)
                        .setTcpUserTimeout(BUS_TCP_USER_TIMEOUT_MS)
                        .setClusterPingInterval(BUS_PING_MS)
                        .setClusterPingReplyInterval(BUS_PING_MS)
                        .setTcpNoDelay(true));
        OlderNodes older = new OlderNodes(
                tls, config.bootstrap().stream().map(PeerAddress::membership).toList());
        DirectMembership member = new DirectMembership(
                new NodeEndpoints(nodeId, advertised, UUID.randomUUID().toString(), tls.isOn()),
                membership,
                tls,
                older);
        Optional<Transport> bus = tls.isOn()
                ? Optional.of(new BusTransport(tls, older, bound.busPort(), member::isEncryptedBus))
                : Optional.empty();
        return bootstrap(options, ProxiedHttp.wrap(bus, node))
                .clusterManager(member)
                .init()
                .clusteredVertx();
    }

    private static VertxOptions options() {
        int cores = Runtime.getRuntime().availableProcessors();
        return new VertxOptions()
                .setPreferNativeTransport(true)
                .setEventLoopPoolSize(cores)
                .setWorkerPoolSize(Math.max(2, cores))
                .setInternalBlockingPoolSize(Math.max(2, cores))
                .setMaxWorkerExecuteTime(WORKER_WARNING_S)
                .setMaxWorkerExecuteTimeUnit(TimeUnit.SECONDS)
                .setBlockedThreadCheckInterval(5_000)
                .setAddressResolverOptions(HostNames.resolver())
                .setFileSystemOptions(
                        new FileSystemOptions().setFileCachingEnabled(false).setClassPathResolvingEnabled(false));
    }
}
