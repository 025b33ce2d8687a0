// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.access.QuotaRules.Limit;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class QuotaRulesTest {

    private static final String KEY = QuotaRules.PRODUCER_BYTE_RATE;

    private final Map<QuotaEntity, Map<String, Double>> quotas = new HashMap<>();

    private void set(String user, String clientId, double value) {
        quotas.put(new QuotaEntity(Optional.ofNullable(user), Optional.ofNullable(clientId)), Map.of(KEY, value));
    }

    private Limit limit() {
        return QuotaRules.limit(quotas, "alice", "app", KEY).orElseThrow();
    }

    private static QuotaEntity payer(String user, String clientId) {
        return new QuotaEntity(Optional.ofNullable(user), Optional.ofNullable(clientId));
    }

    @Test
    void theMostSpecificQuotaApplies() {
        assertThat(QuotaRules.limit(quotas, "alice", "app", KEY)).isEmpty();
        set(null, "", 1);
        assertThat(limit()).isEqualTo(new Limit(payer(null, "app"), 1));
        set(null, "app", 2);
        assertThat(limit()).isEqualTo(new Limit(payer(null, "app"), 2));
        set("", null, 3);
        assertThat(limit()).isEqualTo(new Limit(payer("alice", null), 3));
        set("", "", 4);
        assertThat(limit()).isEqualTo(new Limit(payer("alice", "app"), 4));
        set("", "app", 5);
        assertThat(limit()).isEqualTo(new Limit(payer("alice", "app"), 5));
        set("alice", null, 6);
        assertThat(limit()).isEqualTo(new Limit(payer("alice", null), 6));
        set("alice", "", 7);
        assertThat(limit()).isEqualTo(new Limit(payer("alice", "app"), 7));
        set("alice", "app", 8);
        assertThat(limit()).isEqualTo(new Limit(payer("alice", "app"), 8));
    }

    @Test
    void anotherQuotaOfTheSameClientIsNoLimit() {
        quotas.put(payer("alice", "app"), Map.of(QuotaRules.CONSUMER_BYTE_RATE, 1.0));
        set(null, "app", 2);
        assertThat(limit()).isEqualTo(new Limit(payer(null, "app"), 2));
    }
}
