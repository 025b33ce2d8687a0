// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.ConfigException;
import io.tailrace.broker.config.TlsConfig;
import io.tailrace.cli.text.ConfigReferences;
import io.tailrace.cluster.config.KafkaConfigKeys;
import io.tailrace.cluster.config.KafkaConfigPolicy;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.Outcome;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The current configuration of this node: its start-up settings, overridden by those set with Kafka's tools since.
 * Components that can change at run time read it here. Topic defaults and replica throttles are read from the cluster
 * image instead.
 *
 * <p>Thread-safe.
 */
final class LiveConfig implements Supplier<BrokerConfig> {

    private static final Logger LOG = LoggerFactory.getLogger(LiveConfig.class);

    /** Throttle keys, which replication reads directly from the metadata. */
    private static final Set<String> RATES = Set.of(
            "leader.replication.throttled.rate",
            "follower.replication.throttled.rate",
            "replica.alter.log.dirs.io.max.bytes.per.second");

    private final Vertx vertx;
    private final BrokerConfig atStart;
    private final MetadataView metadata;
    private final List<Consumer<BrokerConfig>> listeners = new CopyOnWriteArrayList<>();
    private final Set<String> warned = new HashSet<>();
    private volatile BrokerConfig now;
    private Map<String, Map<String, String>> seen = Map.of();

    LiveConfig(Vertx vertx, BrokerConfig atStart, MetadataView metadata) {
        this.vertx = vertx;
        this.atStart = atStart;
        this.metadata = metadata;
        this.now = atStart;
        metadata.onChange(this::onImage);
    }

    @Override
    public BrokerConfig get() {
        return now;
    }

    /** Registers a listener for changes. It is called on a worker thread. */
    void onChange(Consumer<BrokerConfig> listener) {
        listeners.add(listener);
    }

    /**
     * Reloads after any change of the broker configs. Setting a key to its old value counts too, because the file that
     * it names may have changed. {@link CertificateWatch} follows those of key stores and trust stores.
     */
    @SuppressWarnings("ReferenceEquality")
    private synchronized void onImage(ClusterImage image) {
        if (image.brokerConfigs() == seen) {
            return;
        }
        seen = image.brokerConfigs();
        Map<String, String> set =
                over(image, image.configs(ConfigTarget.broker(atStart.node().id())));
        if (set.isEmpty() && now == atStart) {
            return; // the usual case; parsing again would slow the start
        }
        vertx.executeBlocking(() -> {
                    read(set);
                    return null;
                })
                .onFailure(failure -> LOG.error("could not apply settings that were changed at run time", failure));
    }

    /** Returns the dynamic settings in effect: the cluster-wide defaults, overridden by this node's {@code own}. */
    static Map<String, String> over(ClusterImage image, Map<String, String> own) {
        Map<String, String> set = new HashMap<>(image.configs(ConfigTarget.brokerDefaults()));
        set.putAll(own);
        set.keySet().removeIf(name -> !KafkaConfigKeys.isDynamic(name) || RATES.contains(name));
        return set;
    }

    /** Validates a proposed set of dynamic settings for this node. */
    Future<Outcome> check(Map<String, String> own) {
        Map<String, String> set = over(metadata.image(), own);
        return vertx.executeBlocking(() -> {
            try {
                BrokerConfig proposed = atStart.with(set, now);
                return ListenerChangeValidator.defect(now.listeners(), proposed.listeners())
                        .or(() -> newLack(proposed))
                        .map(defect -> Outcome.refused(Errors.INVALID_REQUEST, defect))
                        .orElseGet(Outcome::ok);
            } catch (ConfigException impossible) {
                return Outcome.refused(Errors.INVALID_REQUEST, String.join("; ", impossible.problems()));
            }
        });
    }

    /** Returns what the stores of a changed listener lack. */
    private Optional<String> newLack(BrokerConfig proposed) {
        Map<String, TlsConfig> current = now.security().tls();
        return proposed.security().tls().entrySet().stream()
                .flatMap(it -> {
                    Optional<String> lack = it.getValue().lack();
                    TlsConfig old = current.get(it.getKey());
                    return old != null && old.lack().equals(lack) ? Stream.empty() : lack.stream();
                })
                .findFirst();
    }

    private synchronized void read(Map<String, String> set) {
        try {
            apply(atStart.with(withoutReferences(set), now));
        } catch (ConfigException impossible) {
            LOG.warn("ignored settings that were changed at run time: {}", impossible.getMessage());
        }
    }

    /** Drops values with references, which older releases have accepted, so that the other settings still apply. */
    private static Map<String, String> withoutReferences(Map<String, String> set) {
        Map<String, String> usable = new HashMap<>(set);
        set.forEach((name, value) -> {
            if (ConfigReferences.isIn(value)) {
                LOG.warn("ignored the dynamic setting {}: {}", name, KafkaConfigPolicy.NO_REFERENCES);
                usable.remove(name);
            }
        });
        return usable;
    }

    private void apply(BrokerConfig changed) {
        now = changed;
        now.warnings().stream().filter(warned::add).forEach(LOG::warn);
        listeners.forEach(listener -> listener.accept(now));
    }
}
