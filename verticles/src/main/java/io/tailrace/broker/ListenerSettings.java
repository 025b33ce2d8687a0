// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.ListenerAddress;
import io.tailrace.broker.config.NetworkConfig;
import io.tailrace.broker.net.ConnectionLimits;
import io.tailrace.broker.net.ListenerConfig;
import io.tailrace.broker.net.RequestLimits;
import io.tailrace.protocol.FrameLimits;
import java.util.Optional;

/** Converts the broker's network settings into a listener's configuration. */
final class ListenerSettings {

    private ListenerSettings() {}

    static ListenerConfig of(ListenerAddress address, BrokerConfig config) {
        NetworkConfig network = config.network();
        RequestLimits requests = new RequestLimits(
                FrameLimits.beforeAuthentication(),
                new FrameLimits(
                        network.requestMaxBytes(),
                        FrameLimits.afterAuthentication().readCount()),
                network.connectionMaxRequests(),
                RequestLimits.defaults().queuedResponseBytes());
        return new ListenerConfig(
                address.name(),
                bindHost(address),
                address.port(),
                Runtime.getRuntime().availableProcessors(),
                network.backlog(),
                network.drainMs(),
                connections(config),
                requests,
                Optional.empty());
    }

    static String bindHost(ListenerAddress address) {
        return address.host().isEmpty() ? "0.0.0.0" : address.host();
    }

    /** Returns the connection limits and timeouts. */
    static ConnectionLimits connections(BrokerConfig config) {
        NetworkConfig network = config.network();
        ConnectionLimits usual = ConnectionLimits.defaults();
        return new ConnectionLimits(
                network.maxConnections(),
                network.maxConnectionsOfListeners(),
                network.maxConnectionsPerIp(),
                network.maxConnectionsPerIpOverrides(),
                network.idleMs(),
                usual.partialFrameMs(),
                usual.authenticationMs());
    }
}
