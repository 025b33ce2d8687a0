// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import io.tailrace.broker.access.QuotaAccounts.Claim;
import io.tailrace.broker.api.MutationQuota;
import io.tailrace.broker.net.ListenerMetrics;
import io.tailrace.broker.net.RequestThrottle;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.broker.request.Responses;
import io.tailrace.cluster.access.QuotaEntity;
import io.tailrace.cluster.access.QuotaRules;
import io.tailrace.cluster.metadata.MetadataView;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Enforces this node's quotas for users and clients: bytes written and read (KIP-13), request time (KIP-124), and partitions created and
 * deleted (KIP-599). A client above its quota is throttled after the response (KIP-219), also on its next connection. Thread-safe.
 */
final class Quotas implements RequestThrottle, MutationQuota {

    /** The kinds of quota, with the factor that converts a configured rate to integer units. */
    private enum Kind {
        WRITTEN(QuotaRules.PRODUCER_BYTE_RATE, 1, 1, 10_000),
        READ(QuotaRules.CONSUMER_BYTE_RATE, 1, 1, 10_000),
        /** Counted in nanoseconds: one percent of an event loop is ten million per second. */
        TIME(QuotaRules.REQUEST_PERCENTAGE, 10_000_000, 1, 1_000),
        /**
         * Counted in thousandths, because rates below one are common. The burst of eleven seconds matches Kafka's
         * defaults.
         */
        MUTATIONS(QuotaRules.CONTROLLER_MUTATION_RATE, 1_000, 11, 10_000);

        private final String key;
        private final long unit;
        private final int burstSeconds;

        /**
         * The maximum throttle time, so that connections and group sessions do not time out. The remaining debt carries
         * over.
         */
        private final long maxThrottleMs;

        Kind(String key, long unit, int burstSeconds, long maxThrottleMs) {
            this.key = key;
            this.unit = unit;
            this.burstSeconds = burstSeconds;
            this.maxThrottleMs = maxThrottleMs;
        }
    }

    private static final Set<ApiKeys> MUTATING =
            Set.of(ApiKeys.CREATE_TOPICS, ApiKeys.DELETE_TOPICS, ApiKeys.CREATE_PARTITIONS);

    /** The client is not known yet, so no quota can be charged. */
    private static final Set<ApiKeys> EXEMPT = Set.of(ApiKeys.SASL_HANDSHAKE, ApiKeys.SASL_AUTHENTICATE);

    private final MetadataView metadata;
    private final QuotaAccounts accounts;
    private final ListenerMetrics metrics;

    Quotas(MetadataView metadata, QuotaAccounts accounts, ListenerMetrics metrics) {
        this.metadata = metadata;
        this.accounts = accounts;
        this.metrics = metrics;
    }

    @Override
    public int throttleMs(RequestContext context, ApiKeys api, ApiMessage response, Work work) {
        if (metadata.image().access().quotas().isEmpty() || EXEMPT.contains(api)) {
            return 0;
        }
        long waitMs = take(context, Kind.TIME, work.loopNanos());
        if (api == ApiKeys.PRODUCE) {
            waitMs = Math.max(waitMs, take(context, Kind.WRITTEN, work.requestBytes()));
        } else if (response instanceof FetchResponseData it) {
            waitMs = Math.max(waitMs, take(context, Kind.READ, recordBytes(it)));
        } else if (MUTATING.contains(api)) {
            waitMs = Math.max(waitMs, take(context, Kind.MUTATIONS, 0));
        }
        if (waitMs > 0) {
            Responses.tellThrottleTime(response, (int) waitMs);
        }
        return (int) waitMs;
    }

    @Override
    public boolean take(RequestContext context, boolean strict, int partitions) {
        if (strict && take(context, Kind.MUTATIONS, 0) > 0) {
            return false;
        }
        take(context, Kind.MUTATIONS, (long) partitions * Kind.MUTATIONS.unit);
        return true;
    }

    @Override
    public void giveBack(RequestContext context, int partitions) {
        take(context, Kind.MUTATIONS, -partitions * Kind.MUTATIONS.unit);
    }

    private static long recordBytes(FetchResponseData response) {
        return response.responses().stream()
                .flatMap(topic -> topic.partitions().stream())
                .mapToLong(it -> it.records() == null ? 0 : it.records().sizeInBytes())
                .sum();
    }

    /** Charges the client's quota, and returns the throttle time in milliseconds. */
    private long take(RequestContext context, Kind kind, long amount) {
        Map<QuotaEntity, Map<String, Double>> quotas = metadata.image().access().quotas();
        Optional<Claim> claim = QuotaRules.limit(quotas, context.principal().getName(), context.clientId(), kind.key)
                .map(limit -> new Claim(
                        limit.payer(),
                        kind.key,
                        Math.max(1, (long) (limit.rate() * kind.unit)),
                        kind.burstSeconds,
                        amount));
        if (claim.isEmpty()) {
            return 0;
        }
        long nowMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
        long waitMs = Math.min(kind.maxThrottleMs, accounts.take(claim.get(), nowMs));
        if (waitMs > 0) {
            metrics.throttled(kind.key, waitMs);
        }
        return waitMs;
    }
}
