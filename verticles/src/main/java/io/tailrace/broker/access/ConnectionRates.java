// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import io.tailrace.broker.access.QuotaAccounts.Claim;
import io.tailrace.broker.net.ConnectionAdmission;
import io.tailrace.cluster.access.AccessImage;
import io.tailrace.cluster.access.AddressQuotas;
import io.tailrace.cluster.access.QuotaEntity;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Vertx;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits new connections per second for this node, a listener and an address (KIP-612). An early connection waits unread for its
 * turn, or is closed if that is too far away. Safe from any thread.
 */
final class ConnectionRates {

    static final String RATE = "max.connection.creation.rate";

    private static final Logger LOG = LoggerFactory.getLogger(ConnectionRates.class);

    /** Shorter than the time that a client has to log in. */
    private static final long PATIENCE_MS = 5_000;

    private final Vertx vertx;
    private final Function<String, Optional<String>> settings;
    private final QuotaAccounts accounts;
    private volatile AccessImage known = AccessImage.EMPTY;

    /** By address, as {@link InetAddress#getHostAddress} has it, or {@link QuotaEntity#EACH}. */
    private volatile Map<String, Double> rates = Map.of();

    /** @param settings the value in force of a key of this node */
    ConnectionRates(
            Vertx vertx, MetadataView metadata, Function<String, Optional<String>> settings, QuotaAccounts accounts) {
        this.vertx = vertx;
        this.settings = settings;
        this.accounts = accounts;
        metadata.onChange(this::learn);
        learn(metadata.image());
    }

    /** What to ask for each connection that comes to a listener. */
    ConnectionAdmission at(String listener) {
        String own = "listener.name." + listener.toLowerCase(Locale.ROOT) + "." + RATE;
        return remote -> {
            List<Claim> claims = new ArrayList<>(3);
            addSetting(RATE, claims);
            addSetting(own, claims);
            String address = remote.getAddress().getHostAddress();
            Optional.ofNullable(rates.get(address))
                    .or(() -> Optional.ofNullable(rates.get(QuotaEntity.EACH)))
                    .ifPresent(rate -> claims.add(claim(AddressQuotas.key(address), rate.longValue())));
            return claims.isEmpty()
                    ? 0
                    : accounts.takeWithin(claims, PATIENCE_MS, TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
        };
    }

    private void addSetting(String key, List<Claim> claims) {
        settings.apply(key)
                .map(value -> Long.parseLong(value.strip()))
                .filter(rate -> rate < Integer.MAX_VALUE)
                .ifPresent(rate -> claims.add(claim(key, rate)));
    }

    private static Claim claim(String quota, long rate) {
        return new Claim(AddressQuotas.ENTITY, quota, Math.max(1, rate), 1, 1);
    }

    /** Resolves host names, which may take time. Each change of any quota resolves them again. */
    private void learn(ClusterImage image) {
        AccessImage access = image.access();
        if (access.quotas().equals(known.quotas())) {
            return;
        }
        known = access;
        Map<String, Double> configured = AddressQuotas.rates(access);
        if (configured.isEmpty()) {
            rates = Map.of();
            return;
        }
        vertx.executeBlocking(() -> resolved(configured)).onSuccess(found -> {
            if (access.quotas().equals(known.quotas())) {
                rates = found;
            }
        });
    }

    private static Map<String, Double> resolved(Map<String, Double> configured) {
        Map<String, Double> resolved = new HashMap<>();
        configured.forEach((name, rate) -> {
            if (name.equals(QuotaEntity.EACH)) {
                resolved.put(name, rate);
                return;
            }
            try {
                for (InetAddress address : InetAddress.getAllByName(name)) {
                    resolved.put(address.getHostAddress(), rate);
                }
            } catch (UnknownHostException unknown) {
                LOG.warn("the quota for the address {} does nothing: this node knows no such host", name);
            }
        });
        return Map.copyOf(resolved);
    }
}
