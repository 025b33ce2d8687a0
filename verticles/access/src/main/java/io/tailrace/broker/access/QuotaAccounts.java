// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import io.tailrace.cluster.access.QuotaEntity;
import io.tailrace.cluster.replication.TokenBucket;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Tracks the quota usage of each entity in token buckets. Thread-safe. */
final class QuotaAccounts {

    /** Above this number the account that was idle longest is dropped, with its debt. */
    private static final int MAX_ACCOUNTS = 10_000;

    /**
     * A charge against a quota.
     *
     * @param payer the entity that is charged
     * @param quota the quota's name; a payer has one account per quota
     * @param perSecond the allowed rate, at least 1
     * @param burstSeconds the bucket's capacity, in seconds at that rate
     */
    record Claim(QuotaEntity payer, String quota, long perSecond, int burstSeconds, long amount) {}

    private record Account(QuotaEntity payer, String quota) {}

    private static final class Balance {

        private final TokenBucket bucket;
        private long rate;

        Balance(int burstSeconds) {
            bucket = new TokenBucket(burstSeconds);
        }
    }

    /** In access order, least recently used first. */
    private final Map<Account, Balance> balances = new LinkedHashMap<>(16, 0.75f, true);

    /** Charges the amount. Returns the milliseconds until the account has credit again. */
    synchronized long take(Claim claim, long nowMs) {
        TokenBucket bucket = bucket(claim, nowMs);
        bucket.take(claim.amount(), nowMs);
        return bucket.openAtMs(nowMs) - nowMs;
    }

    /**
     * Charges all accounts if each has credit within {@code maxWaitMs}, and returns that wait. Otherwise charges nothing and
     * returns -1.
     */
    synchronized long takeWithin(List<Claim> claims, long maxWaitMs, long nowMs) {
        long waitMs = 0;
        for (Claim claim : claims) {
            waitMs = Math.max(waitMs, bucket(claim, nowMs).openAtMs(nowMs) - nowMs);
        }
        if (waitMs > maxWaitMs) {
            return -1;
        }
        claims.forEach(claim -> bucket(claim, nowMs).take(claim.amount(), nowMs));
        return waitMs;
    }

    private TokenBucket bucket(Claim claim, long nowMs) {
        Balance balance = balances.computeIfAbsent(
                new Account(claim.payer(), claim.quota()), first -> new Balance(claim.burstSeconds()));
        if (balances.size() > MAX_ACCOUNTS) {
            balances.remove(balances.keySet().iterator().next());
        }
        if (balance.rate != claim.perSecond()) {
            balance.rate = claim.perSecond();
            balance.bucket.rate(claim.perSecond(), nowMs);
        }
        return balance.bucket;
    }
}
