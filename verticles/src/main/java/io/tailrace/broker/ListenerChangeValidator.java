// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.broker.config.ListenerAddress;
import io.tailrace.broker.config.ListenersConfig;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Optional;

/** Validates run-time changes of {@code listeners}. */
final class ListenerChangeValidator {

    private ListenerChangeValidator() {}

    /**
     * Returns the reason why the node cannot switch to the new listeners, if any. It test-binds their ports, so it may
     * block.
     */
    static Optional<String> defect(ListenersConfig before, ListenersConfig after) {
        for (ListenerAddress address : after.bound()) {
            Optional<String> defect = before.bound().stream()
                    .filter(it -> it.name().equals(address.name())
                            && !it.securityProtocol().equals(address.securityProtocol()))
                    .findFirst()
                    .map(it -> "listener " + it.name() + " uses " + it.securityProtocol()
                            + "; changing that needs a restart, or a listener with another name")
                    .or(() -> sharesPort(address, before.bound()) ? Optional.empty() : bindDefect(address));
            if (defect.isPresent()) {
                return defect;
            }
        }
        return Optional.empty();
    }

    /** Returns true if one of the open listeners uses the address's port. */
    static boolean sharesPort(ListenerAddress address, List<ListenerAddress> open) {
        return address.port() != 0 && open.stream().anyMatch(it -> it.port() == address.port());
    }

    private static Optional<String> bindDefect(ListenerAddress address) {
        try (ServerSocket attempt = new ServerSocket()) {
            attempt.setReuseAddress(true);
            attempt.bind(new InetSocketAddress(ListenerSettings.bindHost(address), address.port()));
            return Optional.empty();
        } catch (IOException refused) {
            return Optional.of("listeners: cannot listen on " + address + ": " + refused.getMessage());
        }
    }
}
