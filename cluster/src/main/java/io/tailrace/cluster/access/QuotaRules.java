// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.access;

import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Chooses the quota for a request: the one with the most specific entity (KIP-55). */
public final class QuotaRules {

    /** The quota for produced bytes per second. */
    public static final String PRODUCER_BYTE_RATE = "producer_byte_rate";

    /** The quota for fetched bytes per second. */
    public static final String CONSUMER_BYTE_RATE = "consumer_byte_rate";

    /** The quota for request time, in percent of one event loop (KIP-124). */
    public static final String REQUEST_PERCENTAGE = "request_percentage";

    /** The quota for partitions created or deleted per second (KIP-599). */
    public static final String CONTROLLER_MUTATION_RATE = "controller_mutation_rate";

    /**
     * The quota that applies to a request.
     *
     * @param payer the clients whose usage counts together against the quota: those of one user, one client id, or both
     * @param rate the quota's value, such as bytes per second
     */
    public record Limit(QuotaEntity payer, double rate) {}

    private QuotaRules() {}

    /**
     * Returns the most specific quota of one kind for a user and client id, or empty if none applies.
     *
     * @param quotas the configured quotas, by entity and then by quota name
     * @param key the quota name, such as {@code producer_byte_rate}
     */
    public static Optional<Limit> limit(
            Map<QuotaEntity, Map<String, Double>> quotas, String user, String clientId, String key) {
        return Stream.of(
                        entity(user, clientId),
                        entity(user, QuotaEntity.EACH),
                        new QuotaEntity(Optional.of(user), Optional.empty()),
                        entity(QuotaEntity.EACH, clientId),
                        entity(QuotaEntity.EACH, QuotaEntity.EACH),
                        new QuotaEntity(Optional.of(QuotaEntity.EACH), Optional.empty()),
                        new QuotaEntity(Optional.empty(), Optional.of(clientId)),
                        new QuotaEntity(Optional.empty(), Optional.of(QuotaEntity.EACH)))
                .filter(it -> quotas.getOrDefault(it, Map.of()).containsKey(key))
                .findFirst()
                .map(it -> new Limit(
                        new QuotaEntity(
                                it.user().map(any -> user), it.clientId().map(any -> clientId)),
                        quotas.getOrDefault(it, Map.of()).getOrDefault(key, 0.0)));
    }

    private static QuotaEntity entity(String user, String clientId) {
        return new QuotaEntity(Optional.of(user), Optional.of(clientId));
    }
}
