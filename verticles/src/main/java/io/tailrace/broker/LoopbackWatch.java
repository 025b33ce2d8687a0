// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.ListenerAddress;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.MetadataView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns if this node advertises the same loopback address as another one, as the image's nodes do by default. Clients
 * can then reach at most one of them. Thread-safe.
 */
final class LoopbackWatch {
    private static final Logger LOG = LoggerFactory.getLogger(LoopbackWatch.class);

    private final int nodeId;
    private final Set<String> unreported = ConcurrentHashMap.newKeySet();

    LoopbackWatch(BrokerConfig config) {
        this.nodeId = config.node().id();
        // A listener that is bound to loopback is meant for local administration.
        config.listeners().bound().stream()
                .filter(it -> !it.loopback()
                        && config.listeners().loadBalancer().shared(it.name()).isEmpty())
                .forEach(it -> unreported.add(it.name()));
    }

    void follow(MetadataView metadata) {
        metadata.onChange(image -> newWarnings(image.brokers()).forEach(LOG::warn));
        newWarnings(metadata.image().brokers()).forEach(LOG::warn);
    }

    List<String> newWarnings(Map<Integer, BrokerImage> nodes) {
        BrokerImage self = nodes.get(nodeId);
        if (self == null) {
            return List.of();
        }
        List<String> warnings = new ArrayList<>();
        for (BrokerImage.Endpoint own : self.endpoints()) {
            if (ListenerAddress.loopback(own.host())
                    && nodes.values().stream()
                            .anyMatch(it -> it.id() != nodeId
                                    && !it.fenced()
                                    && it.endpoints().contains(own))
                    && unreported.remove(own.listener())) {
                warnings.add(
                        "several nodes advertise " + own.host() + ":" + own.port() + " for listener " + own.listener()
                                + ", so its clients reach only one of them. Give each node its own address in advertised.listeners");
            }
        }
        return warnings;
    }
}
