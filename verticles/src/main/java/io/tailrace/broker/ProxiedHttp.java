// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.netty.channel.Channel;
import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.LoadBalancerConfig;
import io.tailrace.broker.net.LogLimiter;
import io.tailrace.broker.relay.ProxyHeader;
import io.tailrace.broker.trust.AcceptingTransport;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.net.SocketAddress;
import io.vertx.core.net.impl.ConnectionBase;
import io.vertx.core.transport.Transport;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the PROXY protocol on the HTTP port. Vert.x's own option would take a header from any peer, and refuse probes and
 * scrapers that connect directly. Thread-safe.
 */
final class ProxiedHttp {

    private static final Logger LOG = LoggerFactory.getLogger(ProxiedHttp.class);

    private final LogLimiter lines = new LogLimiter(1);
    private final ProxyHeader.Rules rules;

    private ProxiedHttp(ProxyHeader.Rules rules) {
        this.rules = rules;
    }

    /** Wraps the transport if the HTTP port reads the PROXY protocol. Empty stands for Vert.x's own transport. */
    static Optional<Transport> wrap(Optional<Transport> transport, BrokerConfig config) {
        return NodeRelays.proxyRules(config.listeners().loadBalancer(), LoadBalancerConfig.HTTP)
                .<Transport>map(rules -> new AcceptingTransport(
                        transport.orElseGet(AcceptingTransport::best),
                        config.http().port(),
                        new ProxiedHttp(rules)::accepted))
                .or(() -> transport);
    }

    private void accepted(Channel channel) {
        ProxyHeader.install(
                channel,
                rules,
                client -> channel.attr(ConnectionBase.REMOTE_ADDRESS_OVERRIDE)
                        .set(SocketAddress.inetSocketAddress(client)),
                reason -> log(channel, reason));
    }

    private synchronized void log(Channel channel, String reason) {
        if (lines.allows(SteadyClock.nowMs())) {
            LOG.warn("connection closed: listener=HTTP remote={} reason={}", channel.remoteAddress(), reason);
        }
    }
}
