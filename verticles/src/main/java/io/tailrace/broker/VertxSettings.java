// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import com.hazelcast.config.Config;
import io.tailrace.broker.config.ClusterConfig;
import io.tailrace.broker.membership.HazelcastMembership;
import io.tailrace.broker.membership.MembershipConfig;
import io.tailrace.broker.peer.DirectMembership;
import io.tailrace.broker.peer.NodeSeat;
import io.tailrace.broker.peer.PeerAddress;
import io.tailrace.broker.peer.PeerSecret;
import io.tailrace.broker.trust.BusTransport;
import io.tailrace.broker.trust.NodeTls;
import io.tailrace.broker.trust.OlderNodes;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxBuilder;
import io.vertx.core.VertxOptions;
import io.vertx.core.dns.AddressResolverOptions;
import io.vertx.core.eventbus.EventBusOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.transport.Transport;
import java.security.Security;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.function.Supplier;

/** How Vert.x runs in a broker: alone, or with an event bus that reaches the other nodes. All else is the same code. */
final class VertxSettings {

    /** A shard may wait for a disk; the checker is for code that hangs. */
    private static final long WORKER_WARNING_S = 30;

    /** A node that does not take a connection within this is not there. */
    private static final int BUS_CONNECT_MS = 2_000;

    /** Linux closes a connection of the bus whose bytes stay unacknowledged for this long. */
    private static final int BUS_SILENCE_MS = 3_000;

    /**
     * The interval of the bus's pings, and the timeout of a pong. A pong waits behind all earlier messages, and a late one
     * closes the connection. So pings are rare and patient where the kernel detects silence.
     */
    private static final long BUS_PING_MS =
            Transport.EPOLL != null && Transport.EPOLL.available() ? 20_000 : BUS_SILENCE_MS;

    /** A name may stand for more nodes than a moment ago, or a node have moved. Java's default is 30 s, and Vert.x' what the DNS server says: 10 minutes in Docker. */
    private static final String NAMES_CACHED = "networkaddress.cache.ttl";

    private static final int NAMES_CACHED_S = 5;

    private VertxSettings() {}

    static Vertx create() {
        return Vertx.vertx(options());
    }

    /**
     * @param tls how this node speaks to others
     * @param lost gets the id of each node that the membership has lost, on any thread
     */
    static Future<Vertx> createClustered(int nodeId, ClusterConfig config, NodeTls tls, IntConsumer lost) {
        if (Security.getProperty(NAMES_CACHED) == null) {
            Security.setProperty(NAMES_CACHED, Integer.toString(NAMES_CACHED_S));
        }
        PeerAddress bound = config.listener().orElseThrow();
        PeerAddress advertised = config.advertised().orElseThrow();
        Supplier<Config> membership = () -> HazelcastMembership.configure(
                new MembershipConfig(
                        nodeId,
                        "tailrace-" + new PeerSecret(config.secret()).derivedName("membership"),
                        bound.host(),
                        advertised.host(),
                        bound.membershipPort(),
                        config.bootstrap().stream()
                                .map(it -> it.host() + ":" + it.membershipPort())
                                .toList()),
                lost);
        VertxOptions options = options()
                .setEventBusOptions(new EventBusOptions()
                        .setHost(bound.host())
                        .setPort(bound.busPort())
                        .setClusterPublicHost(advertised.host())
                        .setClusterPublicPort(bound.busPort())
                        .setConnectTimeout(BUS_CONNECT_MS)
                        .setTcpUserTimeout(BUS_SILENCE_MS)
                        .setClusterPingInterval(BUS_PING_MS)
                        .setClusterPingReplyInterval(BUS_PING_MS)
                        .setTcpNoDelay(true));
        OlderNodes older = new OlderNodes(
                tls, config.bootstrap().stream().map(PeerAddress::membership).toList());
        DirectMembership member = new DirectMembership(
                new NodeSeat(nodeId, advertised, UUID.randomUUID().toString(), tls.isOn()), membership, tls, older);
        VertxBuilder builder = Vertx.builder().with(options).withClusterManager(member);
        if (tls.isOn()) {
            builder.withTransport(new BusTransport(tls, older, bound.busPort(), member::isEncryptedBus));
        }
        return builder.buildClustered();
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
                .setAddressResolverOptions(new AddressResolverOptions().setCacheMaxTimeToLive(NAMES_CACHED_S))
                .setFileSystemOptions(
                        new FileSystemOptions().setFileCachingEnabled(false).setClassPathResolvingEnabled(false));
    }
}
