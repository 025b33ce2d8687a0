// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.net.ConnectionAdmission;
import io.tailrace.broker.net.ConnectionLimits;
import java.net.InetSocketAddress;
import java.util.function.Supplier;

/** Admits connections by the limits in the node's current configuration. */
record ConfiguredAdmission(Supplier<BrokerConfig> config, ConnectionAdmission rates) implements ConnectionAdmission {

    @Override
    public long waitMs(InetSocketAddress remote) {
        return rates.waitMs(remote);
    }

    @Override
    public ConnectionLimits rules(ConnectionLimits atStart) {
        return ListenerSettings.connections(config.get());
    }
}
