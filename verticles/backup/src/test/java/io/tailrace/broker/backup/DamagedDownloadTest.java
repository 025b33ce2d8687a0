// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The store is intact, but the next download of each object has a changed bit. */
final class DamagedDownloadTest {

    private final Random random = new Random(1);
    private final ModelLogs logs = new ModelLogs(random);
    private final FaultyStore store = new FaultyStore(random, name -> {});
    private long nowMs = 1_800_000_000_000L;
    private final ModelCluster cluster = new ModelCluster(logs, store, random, () -> nowMs, 600_000);

    @BeforeEach
    void makePoints() {
        logs.settle();
        logs.create("a");
        for (int i = 0; i < 3; i++) {
            logs.appendToAll();
            makePoint();
            cluster.verify(Integer.MAX_VALUE);
        }
        store.damagedInTransit.addAll(store.objects.keySet());
    }

    private void makePoint() {
        nowMs += ModelCluster.INTERVAL_MS;
        assertThat(cluster.attempt()).isEmpty();
    }

    @Test
    void aNewRunContinuesTheBackup() {
        cluster.restart();
        makePoint();

        assertThat(cluster.state.incidents()).isEmpty();
    }

    @Test
    void aVerificationFindsNoDamage() {
        long requestedMs = nowMs + 100;
        cluster.change(Map.of(BackupSettings.VERIFY_REQUESTED, Long.toString(requestedMs)));
        makePoint();
        cluster.verify(Integer.MAX_VALUE);
        makePoint();

        assertThat(store.damagedInTransit).isEmpty();
        assertThat(cluster.state.incidents()).isEmpty();
        assertThat(cluster.state.verifiedMs()).isGreaterThanOrEqualTo(requestedMs);
    }
}
