// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.access;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The connection rate quotas of IP addresses (KIP-612).
 *
 * <p>They are stored with the other quotas ({@link AccessImage}), under an entity without user and client id, and with
 * the address in the key. So a release without these quotas can still read the metadata log.
 */
public final class AddressQuotas {

    public static final String CONNECTION_CREATION_RATE = "connection_creation_rate";

    /** The entity that holds all address quotas. It has neither a user nor a client id. */
    public static final QuotaEntity ENTITY = new QuotaEntity(Optional.empty(), Optional.empty());

    private static final String PREFIX = CONNECTION_CREATION_RATE + "@";

    private AddressQuotas() {}

    /**
     * Returns the quota key for an address or host name. {@link QuotaEntity#EACH} gives the key of the default quota.
     */
    public static String key(String address) {
        return PREFIX + address;
    }

    /** Returns the rate of each address that has one. */
    public static Map<String, Double> rates(AccessImage access) {
        Map<String, Double> rates = new TreeMap<>();
        access.quotas().getOrDefault(ENTITY, Map.of()).forEach((key, rate) -> {
            if (key.startsWith(PREFIX)) {
                rates.put(key.substring(PREFIX.length()), rate);
            }
        });
        return rates;
    }
}
