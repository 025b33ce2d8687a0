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
 * Limits new connections per second for this node, a listener and an address (KIP-612). An excess connection is not
 * read until its turn, and is closed if the wait would be too long. Thread-safe.
 */
final class ConnectionRates {

    static final String RATE = "max.connection.creation.rate";

    private static final Logger LOG = LoggerFactory.getLogger(ConnectionRates.class);

    /** The maximum delay of a connection. It is shorter than the authentication timeout. */
    private static final long MAX_DELAY_MS = 5_000;

    private final Vertx vertx;
    private final Function<String, Optional<String>> settings;
    private final QuotaAccounts accounts;
    private volatile AccessImage known = AccessImage.EMPTY;

    /** The rates by {@link InetAddress#getHostAddress}, with the default under {@link QuotaEntity#EACH}. */
    private volatile Map<String, Double> rates = Map.of();

    /** @param settings returns the current value of a broker setting */
    ConnectionRates(
            Vertx vertx, MetadataView metadata, Function<String, Optional<String>> settings, QuotaAccounts accounts) {
        this.vertx = vertx;
        this.settings = settings;
        this.accounts = accounts;
        metadata.onChange(this::onImage);
        onImage(metadata.image());
    }

    /** Returns the admission check for a listener's new connections. */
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
                    : accounts.takeWithin(claims, MAX_DELAY_MS, TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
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

    /** Updates the rates after any quota change. Host names are resolved on a worker, because that may block. */
    private void onImage(ClusterImage image) {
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
                LOG.warn("the quota for the address {} has no effect: the host name cannot be resolved", name);
            }
        });
        return Map.copyOf(resolved);
    }
}
