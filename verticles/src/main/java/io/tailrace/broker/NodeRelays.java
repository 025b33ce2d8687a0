// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoop;
import io.netty.channel.RecvByteBufAllocator;
import io.tailrace.broker.bus.RackTraffic;
import io.tailrace.broker.config.LoadBalancerConfig;
import io.tailrace.broker.net.KafkaListener;
import io.tailrace.broker.peer.PeerVerticle;
import io.tailrace.broker.relay.ProxyHeader;
import io.tailrace.broker.relay.RelayHeader;
import io.tailrace.broker.relay.RelayNetwork;
import io.tailrace.broker.relay.Routing;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.SharedAddress;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetSocket;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Carries relayed clients between this node's listeners and the cluster ports. Thread-safe. */
final class NodeRelays implements RelayNetwork {

    private static final Logger LOG = LoggerFactory.getLogger(NodeRelays.class);

    private final int nodeId;
    private final LoadBalancerConfig config;
    private final ClusterPort port;
    private final MetadataView metadata;
    private final RackTraffic racks;

    /** The nodes that each shared address waited for when that was last logged. */
    private final Map<SharedAddress, List<Integer>> missing = new HashMap<>();

    NodeRelays(int nodeId, LoadBalancerConfig config, ClusterPort port, MetadataView metadata, RackTraffic racks) {
        this.nodeId = nodeId;
        this.config = config;
        this.port = port;
        this.metadata = metadata;
        this.racks = racks;
    }

    /** Returns the routing of a listener, or empty if it neither relays nor reads the PROXY protocol. */
    Optional<Routing> routing(String listener) {
        Optional<ProxyHeader.Rules> proxy = proxyRules(config, listener);
        Optional<SharedAddress> shared = config.shared(listener);
        return proxy.isEmpty() && shared.isEmpty() ? Optional.empty() : Optional.of(new Routing(proxy, shared, this));
    }

    static Optional<ProxyHeader.Rules> proxyRules(LoadBalancerConfig config, String listener) {
        return config.proxied().contains(listener)
                ? Optional.of(new ProxyHeader.Rules(config.proxies()::isTrusted, config.proxyTimeoutMs()))
                : Optional.empty();
    }

    /** Passes the streams of other nodes to the open listeners, which {@code listeners} finds by name. */
    void serve(Function<String, Optional<KafkaListener>> listeners) {
        if (!config.shared().isEmpty()) {
            port.peers()
                    .ifPresent(peers -> peers.serveStreams(
                            PeerVerticle.RELAY, (socket, header) -> adopt(socket, header, listeners)));
            metadata.onChange(image -> logMissingNodes());
            logMissingNodes();
        }
    }

    private void adopt(NetSocket socket, Buffer request, Function<String, Optional<KafkaListener>> listeners) {
        Channel stream = channel(socket);
        try {
            RelayHeader header = RelayHeader.decode(request);
            listeners.apply(header.listener()).ifPresentOrElse(it -> it.adopt(stream, header), () -> close(stream));
        } catch (IllegalArgumentException e) {
            LOG.warn("refused a relayed client from {}: {}", socket.remoteAddress(), e.getMessage());
            close(stream);
        }
    }

    private static void close(Channel stream) {
        ChannelFuture unused = stream.close();
    }

    private synchronized void logMissingNodes() {
        for (SharedAddress address : config.shared()) {
            List<Integer> nodes = address.missingNodes(metadata.image());
            if (nodes.equals(missing.put(address, nodes))) {
                continue;
            }
            if (nodes.isEmpty()) {
                LOG.info("listener={} advertises its shared address", address.listener());
            } else {
                LOG.warn(
                        "listener={} does not advertise its shared address, because nodes {} do not relay. Upgrade them"
                                + " and set shared.listeners, or remove them from the cluster",
                        address.listener(),
                        nodes);
            }
        }
    }

    @Override
    public int nodeId() {
        return nodeId;
    }

    @Override
    public boolean isRegistered(int id) {
        return metadata.image().brokers().containsKey(id);
    }

    @Override
    public boolean isFenced(int id) {
        BrokerImage node = metadata.image().brokers().get(id);
        return node == null || node.fenced();
    }

    @Override
    public boolean isClusterLoop(EventLoop loop) {
        return port.peers().filter(peers -> peers.eventLoop().equals(loop)).isPresent();
    }

    @Override
    public Future<Channel> open(int id, RelayHeader header, RecvByteBufAllocator reads, long timeoutMs) {
        return port.membership()
                .flatMap(members -> members.addressOf(id))
                .flatMap(to -> port.peers()
                        .map(peers -> peers.open(to, PeerVerticle.RELAY, header.encode(), reads, timeoutMs)))
                .orElseGet(() -> Future.failedFuture("its address is unknown"))
                .map(NodeRelays::channel);
    }

    @Override
    public void relayed(int id, int bytes) {
        racks.countNode(RackTraffic.Cause.RELAY, id, bytes);
    }

    private static Channel channel(NetSocket socket) {
        return ((NetSocketInternal) socket).channelHandlerContext().channel();
    }
}
